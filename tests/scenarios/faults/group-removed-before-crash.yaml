scenario: after a crash, the executors of a previously removed group are released and are a finding
about: SHRINK-4, LIVE-1 (unknown_group), LIVE-2; faults 41 and 55
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {a: {target: 1}, b: {target: 2}}
steps:
- expect: {create: {a: [1], b: [2, 3]}}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1, 2]}
- replies: {delete: silence}
- remove_group: b
- expect: {drain: [2], delete: [3]}
- replies: {delete: ok}
- crash: {list: {"1-1": running, "1-2": running, "1-3": pending}}
- expect: {drain: ["1-2"], delete: ["1-3"], finding: [unknown_group]}
- pods: {"1-3": gone}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": released, "1-3": released}}
- state: {a: {target: 1, counting: 1, running: 1}}
