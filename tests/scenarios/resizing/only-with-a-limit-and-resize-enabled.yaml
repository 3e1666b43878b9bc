scenario: an executor without a memory limit, or in a group without resize, is left unchanged
about: SIZE; only where the pod has both
groups:
  a: {target: 1, resources: {cpu: 1}, resize: {}}
  b: {target: 1, resources: {memory: 1000Mi}}
  c: {target: 1, resources: {memory: 1000Mi}, resize: {}}
steps:
- expect: {create: {a: [1], b: [2], c: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], metrics: {1: {memory: 999Mi}, 2: {memory: 999Mi}, 3: {memory: 999Mi}}}
- expect: {resize: {3: "1100Mi"}}
