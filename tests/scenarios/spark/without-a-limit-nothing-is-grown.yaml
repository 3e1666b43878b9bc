scenario: an executor is not resized if it has no memory limit or its group has no resize
about: SIZE; resize plugin suite (no memory limit)
config: {max_failures: 100}
groups: {a: {target: 1, resize: {threshold: 90, percent: 10, max: 4000Mi}}, b: {target: 1, resources: {memory: 1000Mi}}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {metrics: {1: {memory: 999Mi}, 2: {memory: 999Mi}}}
- expect: {}
