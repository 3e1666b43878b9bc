scenario: holds without Retry-After last 1 s and double up to 1 min, and a success resets them to 1 s
about: GROW-4, FAIL-3; the seventh is one minute, not 64 s
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: throttled}
- target: {default: 1}
- wake: 1s
- advance: 1s
- wake: 2s
- advance: 2s
- wake: 4s
- advance: 28s
- wake: 32s
- advance: 32s
- wake: 1m
- expect: {create: [1]}
- advance: 59999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {create: [1]}
- replies: {create: {times: 1, with: throttled}}
- target: {default: 2}
- wake: 1s
- expect: {create: [2]}
- advance: 1s
- expect: {create: [2]}
