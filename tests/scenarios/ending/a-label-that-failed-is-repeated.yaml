scenario: with keep_finished, a failed label write is retried with backoff, and the pod is never deleted
about: END-2. Refused twice, then done; one that is answered with not found is settled too.
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- replies: {label: {times: 2, with: timeout}}
- pods: {1: succeeded}
- expect: {lose: {1: completed}, label: [1], create: [3]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {label: [1]}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {label: [1]}
- pods: {1: {succeeded: {labels: {"evenkeel.dev/finished": "true"}}}}
- replies: {label: not_found}
- pods: {2: {failed: {exit_code: 2}}}
- expect: {lose: {2: {app_failed: {exit_code: 2}}}, label: [2], create: [4]}
- list: {3: pending, 4: pending}
- advance: 5m
- expect: {}
