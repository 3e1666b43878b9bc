scenario: recorded usage is kept while there is no limit, and counting later continues from it
about: COST
config: {max_executor_hours: 1}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- advance: 30m
- config: {}
- advance: 1h
- state: {default: {executor_seconds: 1800}}
- config: {max_executor_hours: 1}
- advance: 1s
- state: {default: {executor_seconds: 1801}}
