scenario: a throttled delete pauses creates too, for exactly as long as the server asks
about: GROW-4 (any effect, Retry-After), END-2; faults 71 and 81 (airflow#57152, kube-rs#1713)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: {times: 1, with: {throttled: {retry_after: 7s}}}}
- pods: {1: succeeded}
- expect: {lose: {1: completed}, delete: [1], create: [3]}
- target: {default: 4}
- expect: {}
- state: {default: {target: 4, counting: 2, unmet: [throttled, waiting_for_schedule]}}
- advance: 6999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [4, 5]}
