scenario: after the target was 0, new executors have their template's size again
about: MORE
groups: {default: {target: 1, resources: {memory: 1Gi}, more_memory: {max: 4Gi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [2], more_memory: {2: 1536Mi}}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- target: {default: 0}
- engine: {release: [2]}
- engine: {drained: [2]}
- expect: {drain: [2], delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: released}}
- target: {default: 1}
- expect: {create: [3]}
