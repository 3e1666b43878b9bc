scenario: an executor that registers before its create returns is kept, and a lowered target does not remove it
about: SHRINK-3, SHRINK-2
config: {pending_protection: 0s}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- engine: {registered: [1]}
- expect: {create: [1]}
- target: {default: 0}
- answer: {create: {1: ok}}
- pods: {1: {pending: {on_node: true}}}
- pods: {1: running}
- advance: 10m
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: [excess]}}
