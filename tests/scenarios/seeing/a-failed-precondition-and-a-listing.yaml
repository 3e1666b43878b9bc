scenario: after a failed precondition, only a listing started after the response allows a new decision
about: SEE-5, SHRINK-1. Both show the pod as it was when the delete was asked for.
config: {pending_protection: 0s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- advance: 10s
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 1}
- expect: {delete: [2]}
- advance: 1s
- list: {revision: before 3, started: 2s ago, pods: {1: running, 2: pending}}
- expect: {}
- list: {revision: before 3, started: 0s ago, pods: {1: running, 2: pending}}
- expect: {delete: [2]}
