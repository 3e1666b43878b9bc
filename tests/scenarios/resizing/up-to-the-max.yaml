scenario: no executor is resized beyond max, and an executor at max is left unchanged
about: SIZE; at most max
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {threshold: 80, percent: 50, max: 1600Mi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], metrics: {1: {memory: 801Mi}}}
- expect: {resize: {1: "1500Mi"}}
- pods: {1: running}
- expect: {}
- engine: {metrics: {1: {memory: 1200Mi}}}
- expect: {}
- engine: {metrics: {1: {memory: 1201Mi}}}
- expect: {resize: {1: "1600Mi"}}
- pods: {1: running}
- engine: {metrics: {1: {memory: 1599Mi}}}
- advance: 1h
- expect: {}
