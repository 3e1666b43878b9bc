scenario: the status reason of a terminating or disappearing pod is not the cause, which only a disruption or the controller's delete sets
about: END-1. Pod reasons and OOMKilled count only where the pod finished with no deletion timestamp.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {reason: NodeLost, deleting: true}}, 2: {failed: {reason: OOMKilled, deleting: true}}, 3: {terminating: {reason: Evicted}}}
- pods: {3: gone}
- expect_within: {lose: {1: deleted_by_other, 2: deleted_by_other, 3: deleted_by_other}, create: [4, 5, 6], delete: []}
