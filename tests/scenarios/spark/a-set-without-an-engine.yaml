scenario: without an engine, a lower target removes pending executors first, then the youngest running executors
about: SHRINK-2 (engine none), SHRINK-1; StatefulSet suite (scale down)
config: {engine: none, pending_protection: 0s, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1m
- target: {default: 4}
- expect: {create: [3, 4]}
- pods: {3: running, 4: {pending: {on_node: false}}}
- target: {default: 3}
- expect: {delete: [4]}
- target: {default: 1}
- expect: {delete: [2, 3]}
- pods: {2: gone, 3: gone, 4: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 4: shrunk}}
- state: {default: {target: 1, counting: 1, running: 1}}
