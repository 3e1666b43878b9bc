scenario: a Conflict that the known state already explains is followed by the next decision at once
about: SHRINK-1, SEE-5; the pod came onto a node while its delete was under way, and is still pending
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: {pending: {on_node: true}}}
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
