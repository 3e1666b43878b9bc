scenario: a policy that denies pods for three seconds costs one create per second and no failure
about: FAIL-3, FAIL-1, FAIL-2
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: invalid}
- target: {default: 3}
- expect: {create: [1, 2, 3], lose: {1: create_rejected, 2: create_rejected, 3: create_rejected}}
- state: {default: {unmet: [backing_off], reasons: [create_rejected]}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [4], lose: {4: create_rejected}}
- advance: 1s
- expect: {create: [5], lose: {5: create_rejected}}
- replies: {create: ok}
- advance: 1s
- expect: {create: [6, 7, 8]}
