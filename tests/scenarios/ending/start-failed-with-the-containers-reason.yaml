scenario: a pod that failed while its main container was still waiting is reported with that container's reason, or else the pod's
about: END-1; no container ever started, and the reason is told
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {failed: {waiting: ContainerCreating}}, 2: {failed: {reason: SysctlForbidden}}}
- expect: {lose: {1: {start_failed: {reason: ContainerCreating}}, 2: {start_failed: {reason: SysctlForbidden}}}, delete: [1, 2], create: [3, 4]}
