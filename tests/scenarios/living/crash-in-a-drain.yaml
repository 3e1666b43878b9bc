scenario: after a crash, a drain continues with its full timeout
about: LIVE-2, SHRINK-2
config: {drain_timeout: 5m, register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {release: [2]}
- expect: {drain: [2]}
- advance: 4m
- crash: {list: {"1-1": running, "1-2": running}}
- engine: {registered: ["1-1", "1-2"]}
- expect: {drain: ["1-2"]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-2"]}
- pods: {"1-2": gone}
- expect: {lose: {"1-2": released}}
