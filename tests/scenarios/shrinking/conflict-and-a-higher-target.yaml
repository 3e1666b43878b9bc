scenario: a victim that survives through a Conflict counts again, so no replacement is created
about: SHRINK-1, GROW-1; the target rose again while the delete was under way
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- state: {default: {counting: 0}}
- pods: {1: running}
- answer: {delete: {1: conflict}}
- target: {default: 1}
- expect: {}
- engine: {registered: [1]}
- advance: 10m
- expect: {}
- state: {default: {counting: 1, unmet: []}}
