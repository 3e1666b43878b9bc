scenario: a controller that is throttled at startup pauses all writes for as long as the server asks, and loses no executor
about: GROW-4 (Retry-After), LIVE-1, END-4; fault 71 (airflow#57152)
config: {max_failures: 0, backoff_after: 1}
adopt: {"1-1": running, "1-2": running}
groups: {default: {target: 2}}
steps:
- engine: {registered: ["1-1", "1-2"]}
- replies: {create: {times: 1, with: {throttled: {retry_after: 20s}}}}
- target: {default: 3}
- expect: {create: [1]}
- state: {default: {target: 3, counting: 3, running: 2, unmet: [throttled]}}
- engine: {kill: ["1-1"]}
- target: {default: 4}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"], create: [1, 2, 3]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": killed}}
