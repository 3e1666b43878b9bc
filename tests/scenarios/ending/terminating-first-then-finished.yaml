scenario: the exit code of a pod first seen terminating is evidence and never the cause, and the pod is reported lost once
about: END-1, END-4. Fault 15 and 25; another pod is first seen finished, and going afterwards changes nothing there.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2, 3]}
- pods: {1: terminating, 3: terminating}
- expect: {drain: [1], create: [4, 5]}
- pods: {1: {failed: {exit_code: 1, deleting: true}}, 3: {failed: {reason: OOMKilled, deleting: true}}}
- expect: {lose: {1: deleted_by_other, 3: deleted_by_other}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: {app_failed: {exit_code: 1}}}, delete: [2], create: [6]}
- pods: {2: {failed: {exit_code: 1, deleting: true, condition: DeletionByPodGC}}}
- pods: {1: gone, 2: gone, 3: gone}
- list: {4: pending, 5: pending, 6: pending}
- expect: {}
