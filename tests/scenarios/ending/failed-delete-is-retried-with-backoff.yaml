scenario: a failed delete of a finished pod is retried after 1 s, 2 s, 4 s and so on, up to a minute
about: END-2, SEE-4. Faults 14 and 26; the executor is lost once and replaced at once.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: timeout}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [2]}
- wake: 1s
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- wake: 2s
- advance: 2s
- expect: {delete: [1]}
- wake: 4s
- advance: 28s
- expect: {delete: [1]}
- wake: 32s
- advance: 32s
- wake: 1m
- advance: 1m
- wake: 1m
- advance: 59999ms
- expect: {delete: [1]}
- replies: {delete: ok}
- advance: 1ms
- expect: {delete: [1]}
- advance: 4m
- expect: {}
