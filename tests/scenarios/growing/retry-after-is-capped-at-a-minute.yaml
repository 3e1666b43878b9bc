scenario: after a Retry-After of an hour, as maintenance pages send, the request is retried after a minute
about: GROW-4
groups: {a: {target: 0}}
steps:
- replies: {create: {times: 1, with: {throttled: {retry_after: 1h}}}}
- target: {a: 1}
- expect: {create: [1]}
- wake: 1m
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
