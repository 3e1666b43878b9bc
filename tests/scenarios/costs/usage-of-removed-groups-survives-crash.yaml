scenario: the usage of a removed group's executors still counts for the fleet after a crash
about: COST, LIVE-2. Two for half an hour, then one for an hour.
config: {max_executor_hours: 2}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 30m
- remove_group: b
- engine: {drained: [2]}
- pods: {2: gone}
- expect: {drain: [2], delete: [2], lose: {2: released}}
- crash: {list: {"1-1": running}}
- engine: {registered: ["1-1"]}
- advance: 59m
- state: {a: {executor_seconds: 5340, unmet: []}}
- advance: 1m
- state: {a: {executor_seconds: 5400, unmet: [max_executors]}}
