scenario: an executor that its node rejects is not a failure
about: >
  END-1, END-4, FAIL-2: the scheduler found room that was gone when the kubelet looked. No container was made, the group does not
  back off. A sysctl that such a node never allows is the template's affair
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {reason: OutOfmemory, message: "Pod was rejected: Node didn't have enough resource: memory"}}}
- expect: {lose: {1: evicted}, delete: [1], create: [2]}
- pods: {1: gone, 2: {failed: {reason: SomethingNew, message: "Pod was rejected: for a reason that nobody knows yet"}}}
- expect: {lose: {2: evicted}, delete: [2], create: [3]}
- pods: {2: gone, 3: {failed: {reason: SysctlForbidden, message: "Pod was rejected: forbidden sysctl: \"net.core.somaxconn\" not allowlisted"}}}
- expect: {lose: {3: {start_failed: {reason: SysctlForbidden}}}, delete: [3], halt: failure_budget}
