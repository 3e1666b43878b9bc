scenario: an executor that was resized and still ran out of memory is replaced by an executor with more than the resized limit
about: MORE, SIZE
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {percent: 60}, more_memory: {factor: 1.5, max: 4Gi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: 1600Mi}}
- pods: {1: running}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [2], more_memory: {2: 2400Mi}}
