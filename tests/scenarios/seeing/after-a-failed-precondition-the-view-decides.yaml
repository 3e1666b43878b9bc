scenario: a scale-down victim whose delete failed its precondition survives, and gets no write until a newer state is seen
about: SEE-5, SHRINK-1. The old view again is not newer; the pod still pending at a newer revision is a victim again.
config: {pending_protection: 0s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 1}
- expect: {delete: [2]}
- state: {default: {target: 1, counting: 2, unmet: [excess, starting]}}
- advance: 10s
- pods: {revision: before 4, pods: {2: pending}}
- expect: {}
- pods: {2: pending}
- expect: {delete: [2]}
- pods: {2: terminating}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
