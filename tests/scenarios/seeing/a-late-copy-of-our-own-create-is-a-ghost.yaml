scenario: a create that was assumed to have had no effect produces a pod after all, which is deleted and refused as a ghost
about: SEE-3, GROW-3, SHRINK-3. Faults 5 and 86; the executor was withdrawn, so nothing is lost.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence, delete: {times: 1, with: not_found}}
- target: {default: 1}
- expect: {create: [1]}
- target: {default: 0}
- replies: {create: ok}
- answer: {create: {1: timeout}}
- expect: {delete: [1]}
- state: {default: {counting: 0}}
- pods: {1: pending}
- expect: {delete: [1], finding: [ghost_pod]}
- state: {default: {counting: 0, pending: 0}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- target: {default: 1}
- expect: {create: [2]}
