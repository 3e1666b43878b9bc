scenario: creates against a full quota are retried after 10, 20, 40, 80, 120 and 120 s, and a success resets the delay to 10 s
about: FAIL-3; always with the same id, and never a failure
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 1}
- wake: 10s
- advance: 10s
- wake: 20s
- advance: 20s
- wake: 40s
- advance: 40s
- wake: 80s
- advance: 80s
- wake: 2m
- advance: 119999ms
- expect: {create: [1]}
- advance: 1ms
- expect: {create: [1]}
- wake: 2m
- replies: {create: ok}
- advance: 2m
- expect: {create: [1]}
- replies: {create: {times: 1, with: quota}}
- target: {default: 2}
- state: {default: {counting: 2, unmet: [quota, waiting_for_schedule]}}
- wake: 10s
- advance: 10s
- expect: {create: [2]}
