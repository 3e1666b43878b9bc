scenario: pods that no kubelet will ever accept are startup failures with the kubelet's reason, and are deleted and retried with backoff
about: END-1 (start_failed), FAIL-2, END-2; fault 88 (kubernetes#72593, kubernetes#130411)
config: {max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {reason: SysctlForbidden}}, 2: {failed: {reason: AppArmor}}, 3: {failed: {reason: PodOSNotSupported}}}
- expect: {lose: {1: {start_failed: {reason: SysctlForbidden}}, 2: {start_failed: {reason: AppArmor}}, 3: {start_failed: {reason: PodOSNotSupported}}}, delete: [1, 2, 3], create: [4]}
- pods: {1: gone, 2: gone, 3: gone, 4: {failed: {reason: SysctlForbidden}}}
- expect: {lose: {4: start_failed}, delete: [4]}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [5]}
