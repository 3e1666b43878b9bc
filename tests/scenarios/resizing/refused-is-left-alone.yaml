scenario: an executor whose resize is refused is not resized again, but the others are
about: SIZE
groups: {default: {target: 2, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- replies: {resize: {times: 1, with: invalid}}
- engine: {registered: [1, 2], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- engine: {metrics: {1: {memory: 999Mi}, 2: {memory: 950Mi}}}
- expect: {resize: {2: "1100Mi"}}
- pods: {1: running, 2: running}
- advance: 1h
- engine: {metrics: {1: {memory: 1000Mi}}}
- expect: {}
