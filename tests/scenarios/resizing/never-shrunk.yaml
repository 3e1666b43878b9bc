scenario: neither low usage nor a max below the current limit shrinks an executor
about: SIZE; never shrunk
groups:
  a: {target: 1, resources: {memory: 1000Mi}, resize: {max: 900Mi}}
  b: {target: 1, resources: {memory: 1000Mi}, resize: {max: 1000Mi}}
  c: {target: 1, resources: {memory: 1000Mi}, resize: {}}
steps:
- expect: {create: {a: [1], b: [2], c: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], metrics: {1: {memory: 999Mi}, 2: {memory: 999Mi}, 3: {memory: 1Mi}}}
- advance: 1h
- expect: {}
