scenario: without an engine, a lowered target removes old pending pods first, then running pods, youngest first, then by highest id
about: SHRINK-2, SHRINK-1; no drain, no wait, and 3 and 4 are of one age
config: {engine: none, pending_protection: 60s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: true}}}
- advance: 30s
- target: {default: 4}
- expect: {create: [3, 4]}
- pods: {3: running, 4: running}
- advance: 30s
- target: {default: 3}
- expect: {delete: [2]}
- target: {default: 2}
- expect: {delete: [4]}
- target: {default: 1}
- expect: {delete: [3]}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: terminating, 2: gone, 3: gone, 4: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 4: shrunk}}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
