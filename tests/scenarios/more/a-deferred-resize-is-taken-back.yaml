scenario: a resize that the node does not grant within 60 seconds is taken back, and not tried again
about: SIZE
groups: {default: {target: 2, resources: {memory: 1Gi}, more_memory: {factor: 2, max: 8Gi}, more_memory_for_all: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [3], more_memory: {3: 2Gi}, resize: {2: 2Gi}}
- pods: {1: gone, 2: {running: {granted: 1Gi}}, 3: running}
- engine: {registered: [3]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {resize: {2: 1Gi}}
- pods: {2: running}
- advance: 1h
- expect: {}
