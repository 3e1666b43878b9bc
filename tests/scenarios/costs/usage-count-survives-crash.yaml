scenario: the next controller continues the usage count and counts no executor twice
about: COST, LIVE-2. At 0.5 for an hour, 2 are used up after four hours.
config: {max_cost: 2}
groups: {default: {target: 1, price: 0.5}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 2h
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- advance: 1h
- state: {default: {executor_seconds: 10800}}
- crash: {list: {"1-2": running}}
- engine: {registered: ["1-2"]}
- state: {default: {executor_seconds: 10800, unmet: []}}
- advance: 59m
- state: {default: {executor_seconds: 14340, unmet: []}}
- advance: 1m
- state: {default: {executor_seconds: 14400, unmet: [max_executors]}}
- expect: {}
