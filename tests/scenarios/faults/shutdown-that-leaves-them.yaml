scenario: a shutdown with leave deletes and creates nothing, and the next incarnation finds all executors
about: LIVE-4 (leave), LIVE-1; faults 46 and 53 (FLINK-38375, Sail)
config: {start_timeout: never, max_failures: 100, owner: none}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- shutdown: leave
- expect: {}
- crash: {list: {"1-1": running, "1-2": running, "1-3": pending}}
- engine: {registered: ["1-1", "1-2"]}
- expect: {}
- state: {default: {target: 3, counting: 3, running: 2, pending: 1}}
