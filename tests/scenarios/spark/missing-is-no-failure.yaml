scenario: missing executors are not failures and start no backoff
about: END-3, END-4, FAIL-1; lifecycle suite, as in Spark
config: {missing_tolerance: 10s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- replies: {create: ok}
- advance: 10s
- list: {started: 0s ago, pods: {}}
- expect: {lose: {1: missing, 2: missing}, create: [3, 4]}
