scenario: an unanswered delete is retried after 1 s, 2 s and 4 s, until its effect is observed
about: END-2, SEE-4 (1 s doubling), GROW-4 (a time-out is no hold); lifecycle suite (SPARK-54198), Spark repeats it with each snapshot
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {delete: timeout}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- advance: 3999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- advance: 10m
- expect: {}
