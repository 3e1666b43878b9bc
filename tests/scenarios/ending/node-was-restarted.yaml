scenario: the exit status of a container is unknown after its node was restarted
about: END-1, END-4; 255 and Unknown are the container runtime's, ContainerStatusUnknown is the kubelet's
config: {max_failures: 0}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {running: {main: {exit_code: 255, reason: Unknown}}}}
- expect: {lose: {1: node_lost}, delete: [1], create: [3]}
- pods: {2: {failed: {main: {exit_code: 137, reason: ContainerStatusUnknown}}}}
- expect: {lose: {2: node_lost}, delete: [2], create: [4]}
