scenario: once the executors have run for max_executor_hours in total, running executors continue and no more are created
about: COST. One that has no node costs nothing yet; two that run use up an hour in half an hour.
config: {max_executor_hours: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1h
- state: {default: {executor_seconds: 0}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 29m
- state: {default: {executor_seconds: 3480, unmet: []}}
- advance: 1m
- state: {default: {executor_seconds: 3600, unmet: [max_executors]}}
- expect: {}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- advance: 1h
- state: {default: {executor_seconds: 7200, unmet: [max_executors]}}
- expect: {}
