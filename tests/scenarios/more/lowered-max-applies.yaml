scenario: new executors never get more than the currently configured max
about: MORE
groups: {default: {target: 1, resources: {memory: 3Gi}, more_memory: {factor: 2, max: 8Gi}}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect_within: {more_memory: {2: 6Gi}}
- groups: {default: {resources: {memory: 3Gi}, more_memory: {factor: 2, max: 4Gi}}}
- target: {default: 2}
- expect: {create: [3], more_memory: {3: 4Gi}}
