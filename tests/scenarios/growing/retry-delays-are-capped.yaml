scenario: api_retry_max caps the delays after server errors and throttling
about: GROW-4, SEE-4
config: {api_retry_max: 2s}
groups: {default: {target: 0}}
steps:
- replies: {create: server_error}
- target: {default: 1}
- advance: 7s
- wake: 2s
- replies: {create: throttled}
- advance: 10s
- advance: 1s
- wake: 2s
- expect: {create: [1]}
- replies: {create: ok}
- advance: 2s
- expect: {create: [1]}
- state: {default: {unmet: [waiting_for_schedule]}}
