scenario: a shutdown with delete after a shutdown with drain deletes all executors at once, each with the cause of its own decision
about: LIVE-4, SHRINK-2, END-1; faults 46 and 99 (FLINK-38375, nomad#27175)
config: {drain_timeout: 5m, max_failures: 0}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1]}
- shutdown: drain
- expect: {drain: [1, 2], delete: [3]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- shutdown: delete
- expect: {delete: [2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: released, 2: killed, 3: released}}
