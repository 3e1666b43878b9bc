scenario: an executor deleted for not starting, which turns out to have lost the fleet label earlier, is reported with the cause that was counted
about: GROW-6, SEE-4, FAIL-1. Found by seed 1381 of the large ones, where a failure was counted and another cause told
config: {start_timeout: 60s, max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- advance: 60s
- expect: {delete: [1], create: [2]}
- pods: {1: {pending: {labels: {evenkeel.dev/fleet: null}}}}
- expect: {lose: {1: start_timeout}, finding: [strayed_pod], delete: [1]}
