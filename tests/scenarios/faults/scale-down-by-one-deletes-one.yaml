scenario: lowering the target by one deletes one executor, even if the deletion is observed much later
about: SHRINK-1, SEE-5, SEE-2; faults 32 and 92 (kuberay#1936, kuberay#3286)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: pending, 6: pending}
- engine: {registered: [1, 2, 3, 4]}
- advance: 60s
- target: {default: 5}
- expect: {delete: [6]}
- list: {revision: before 5, pods: {1: running, 2: running, 3: running, 4: running, 5: pending, 6: pending}}
- advance: 4m
- expect: {}
- state: {default: {target: 5, counting: 5, running: 4, pending: 2}}
- pods: {5: running}
- pods: {6: gone}
- expect: {lose: {6: shrunk}}
- state: {default: {target: 5, counting: 5, running: 5}}
