scenario: after a Conflict, nothing is done until a newer state of the pod is seen, and then the decision is made again
about: SHRINK-1, SEE-5; the pod has changed but is still pending, so it goes at its second try
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 0}
- expect: {delete: [1]}
- state: {default: {counting: 1, unmet: [excess, waiting_for_schedule]}}
- advance: 4m
- expect: {}
- pods: {1: {pending: {on_node: true}}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
