scenario: after a scale-down, each group's running executors stay until the engine releases them, and scaling up again creates no excess
about: SHRINK-2, GROW-1; StatefulSet suite (scale), where the highest ordinals go whatever they do
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {a: {target: 3}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2, 3], b: [4, 5]}}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5]}
- target: {a: 1, b: 1}
- expect: {}
- engine: {release: [2, 5]}
- expect: {drain: [2, 5]}
- target: {a: 3, b: 2}
- expect: {create: {a: [6], b: [7]}}
- engine: {drained: [2, 5]}
- pods: {2: gone, 5: gone}
- expect: {delete: [2, 5], lose: {2: released, 5: released}}
