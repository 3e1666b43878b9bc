scenario: a retried create requests the same resources as the first attempt, even if other executors have gotten more since
about: MORE, GROW-3
config: {max_failures: 100}
groups: {default: {target: 2, resources: {memory: 1Gi}, more_memory: {factor: 2, max: 16Gi}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {create: timeout}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [3], more_memory: {3: 2Gi}}
- replies: {create: ok}
- advance: 1s
- expect: {create: [3], more_memory: {3: 2Gi}}
