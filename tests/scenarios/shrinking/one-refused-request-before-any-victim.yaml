scenario: a refused create is withdrawn before an old pending pod is deleted, which happens only when no refused create is left
about: SHRINK-1, SHRINK-2, END-4; no notice for what never was
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 2m
- replies: {create: quota}
- target: {default: 2}
- expect: {create: [2]}
- target: {default: 1}
- expect: {}
- advance: 10m
- expect: {}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
