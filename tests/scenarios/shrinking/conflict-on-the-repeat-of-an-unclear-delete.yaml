scenario: a victim whose retried delete gets a Conflict has cause shrunk, since the first attempt may have changed the pod
about: SHRINK-1, END-1
config: {pending_protection: 0s}
groups: {default: {target: 1}}
steps:
- pods: {1: pending}
- replies: {delete: {times: 1, with: lost}}
- target: {default: 0}
- replies: {delete: conflict}
- advance: 1s
- expect: {create: [1], delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
