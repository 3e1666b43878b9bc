scenario: a disrupted probe does not change the backoff, and the next probe is created on schedule
about: SPOT, FAIL-2; neither success nor failure
config: {backoff_after: 1, backoff_first: 30s, backoff_max: 5m, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- advance: 30s
- expect: {create: [2]}
- pods: {2: pending}
- disrupt: {2: preempted}
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: preempted}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {create: [3]}
