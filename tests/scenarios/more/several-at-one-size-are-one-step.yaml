scenario: three executors that run out of memory at the same size raise the size by one step, not three
about: MORE
config: {max_failures: 100}
groups: {default: {target: 3, resources: {memory: 1Gi}, more_memory: {factor: 2, max: 16Gi}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- pods: {2: {failed: {exit_code: 137, reason: OOMKilled}}}
- pods: {3: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect:
    lose: {1: oom_killed, 2: oom_killed, 3: oom_killed}
    delete: [1, 2, 3]
    create: [4, 5, 6]
    more_memory: {4: 2Gi, 5: 2Gi, 6: 2Gi}
