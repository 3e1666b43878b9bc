scenario: victims are ordered unscheduled first, then youngest, then highest id, whether or not they were seen
about: SHRINK-1; 3 was made and never seen, which is not on a node; 4 and 5 are of one age
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- advance: 10s
- target: {default: 3}
- advance: 10s
- target: {default: 5}
- expect: {create: [3, 4, 5]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: true}}, 4: {pending: {on_node: true}}, 5: {pending: {on_node: true}}}
- advance: 2m
- target: {default: 4}
- expect: {delete: [3]}
- target: {default: 3}
- expect: {delete: [1]}
- target: {default: 2}
- expect: {delete: [5]}
- target: {default: 1}
- expect: {delete: [4]}
- target: {default: 0}
- expect: {delete: [2]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {1: shrunk, 2: shrunk, 3: shrunk, 4: shrunk, 5: shrunk}}
