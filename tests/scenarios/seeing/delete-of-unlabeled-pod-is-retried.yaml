scenario: an ineffective delete of a pod that lost the fleet label is retried, although the pod is no longer visible
about: SEE-4, END-2. Waits are 1 s, then 2 s; that it is not there any more ends it.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: {times: 2, with: timeout}}
- pods: {1: {running: {labels: {"evenkeel.dev/fleet": null}}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [strayed_pod]}
- replies: {delete: timeout}
- advance: 1s
- expect: {delete: [1]}
- list: {2: pending}
- advance: 1999ms
- expect: {}
- replies: {delete: not_found}
- advance: 1ms
- expect: {delete: [1]}
- advance: 4m
- expect: {}
