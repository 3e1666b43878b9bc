scenario: an executor that was resized to the max and still ran out of memory is replaced by an executor with the max
about: MORE, SIZE. Its template's size would not do for sure.
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {percent: 60}, more_memory: {factor: 1.5, max: 1600Mi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: 1600Mi}}
- pods: {1: running}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [2], more_memory: {2: 1600Mi}}
