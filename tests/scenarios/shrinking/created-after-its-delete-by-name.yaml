scenario: if a delete by name finds nothing but the pod was seen in the meantime, the create took effect later, and the pod is deleted by UID
about: GROW-3, SHRINK-2
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: timeout, delete: silence}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1], delete: [1]}
- pods: {1: pending}
- expect: {}
- answer: {delete: {1: not_found}}
- expect: {delete: [1]}
