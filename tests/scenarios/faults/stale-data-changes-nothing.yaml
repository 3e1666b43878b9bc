scenario: a listing from a lagging server, and old events after it, neither revive nor remove any executor
about: SEE-2, SEE-5; faults 12 and 79 (SPARK-36334, kube-rs#1882)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- list: {1: running, 2: running}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}, create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- list: {revision: before 3, pods: {1: pending, 2: pending}}
- list: {revision: before 2, pods: {}}
- pods: {revision: before 3, pods: {1: pending}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2, pending: 0}}
