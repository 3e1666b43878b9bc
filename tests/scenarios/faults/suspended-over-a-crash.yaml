scenario: if a fleet is suspended when its controller crashes, the next controller releases the executors it finds and creates nothing
about: SHRINK-4 (suspend), LIVE-1, LIVE-2; ask 20, fault 46
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- suspend: true
- engine: {drained: [1]}
- expect: {drain: [1, 2], delete: [1]}
- crash: {list: {"1-1": {running: {deleting: true}}, "1-2": running}}
- engine: {registered: ["1-2"]}
- expect: {drain: ["1-2"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": deleted_by_other}}
- advance: 5m
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": released}}
- suspend: false
- expect: {create: [1, 2]}
