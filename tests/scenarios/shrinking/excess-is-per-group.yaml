scenario: the excess of one group removes no executor of another
about: SHRINK-1; b is short by as many as a has too many
config: {pending_protection: 60s, start_timeout: never}
groups: {a: {target: 2}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4]}}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- advance: 60s
- target: {a: 1, b: 3}
- expect: {delete: [2], create: {b: [5]}}
- state: {a: {counting: 1}, b: {counting: 3}}
