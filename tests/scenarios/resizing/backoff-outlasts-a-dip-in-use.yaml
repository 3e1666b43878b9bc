scenario: a refused resize keeps its backoff while memory use dips below the threshold
about: SIZE, GROW-4
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: {times: 2, with: timeout}}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- engine: {metrics: {1: {memory: 500Mi}}}
- engine: {metrics: {1: {memory: 950Mi}}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {resize: {1: "1100Mi"}}
- engine: {metrics: {1: {memory: 500Mi}}}
- advance: 1s
- engine: {metrics: {1: {memory: 950Mi}}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {resize: {1: "1100Mi"}}
