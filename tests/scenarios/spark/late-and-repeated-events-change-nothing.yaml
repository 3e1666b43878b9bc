scenario: an event older than a pod's known state or its end changes nothing
about: SEE-2, SEE-3; store suite, W-13 (Spark merges by arrival)
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {revision: before 3, pods: {1: pending}}
- state: {default: {counting: 1, running: 1, pending: 0}}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- pods: {revision: before 7, pods: {1: running}}
- pods: {revision: before 3, pods: {1: {failed: {exit_code: 1}}}}
- expect: {}
- state: {default: {counting: 1, running: 0}}
