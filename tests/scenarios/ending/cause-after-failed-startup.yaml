scenario: a pod that the controller deletes for not starting gets the controller's reason as its cause, unless the pod failed first
about: END-1, GROW-6. Both deletes are under way when the pods end.
config: {start_timeout: 1m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: pending, 2: pending, 3: {pending: {waiting: InvalidImageName}}}
- expect: {delete: [3], create: [4]}
- pods: {4: running, 3: {terminating: {waiting: InvalidImageName}}}
- engine: {registered: [4]}
- expect: {}
- replies: {delete: silence}
- advance: 1m
- expect: {delete: [1, 2], create: [5, 6]}
- pods: {1: terminating, 2: {failed: {exit_code: 5}}, 3: gone}
- expect: {lose: {2: {app_failed: {exit_code: 5}}, 3: {start_failed: {reason: InvalidImageName}}}}
- pods: {1: gone}
- expect: {lose: {1: start_timeout}}
