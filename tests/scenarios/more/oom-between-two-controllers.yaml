scenario: an executor that ran out of memory between two controllers raises the size of new executors too
about: MORE, END-1. The last controller made it with more, and died before it ended; the next one finds it finished.
config: {max_failures: 10}
groups: {default: {target: 1, resources: {memory: 1Gi}, more_memory: {factor: 2, max: 16Gi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [2], more_memory: {2: 2Gi}}
- pods: {1: gone, 2: running}
- crash: {list: {"1-2": {failed: {exit_code: 137, reason: OOMKilled}}}}
- expect: {lose: {"1-2": oom_killed}, delete: ["1-2"], create: [1], more_memory: {1: 4Gi}}
