scenario: an executor survives a conditional delete that had no effect, so a later deletion by another client is the cause
about: END-1, SHRINK-1, SEE-5, END-4. Our delete was issued, but the decision was taken back.
config: {pending_protection: 0s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- expect: {create: [1, 2]}
- replies: {delete: conflict}
- target: {default: 1}
- expect: {delete: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- target: {default: 2}
- expect: {}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}, create: [3]}
