scenario: after a crash, new executors get the same increased size as before
about: MORE, LIVE-2
groups: {default: {target: 2, resources: {memory: 1Gi}, more_memory: {max: 4Gi}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [3], more_memory: {3: 1536Mi}}
- crash: {list: {"1-2": running}}
- expect: {create: [1], more_memory: {1: 1536Mi}}
- engine: {registered: ["1-2"]}
- pods: {"1-2": {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {"1-2": oom_killed}, delete: ["1-2"], create: [2], more_memory: {2: 1536Mi}}
