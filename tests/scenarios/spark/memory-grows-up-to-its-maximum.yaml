scenario: an executor is resized step by step up to max, and a resize is not repeated while the pod already requests that size
about: SIZE (max, not repeated); resize plugin suite, which knows no maximum
config: {max_failures: 100}
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {threshold: 90, percent: 10, max: 1150Mi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- engine: {metrics: {1: {memory: 960Mi}}}
- expect: {}
- pods: {1: running}
- engine: {metrics: {1: {memory: 980Mi}}}
- expect: {}
- engine: {metrics: {1: {memory: 1000Mi}}}
- expect: {resize: {1: "1150Mi"}}
- pods: {1: running}
- engine: {metrics: {1: {memory: 1149Mi}}}
- advance: 1h
- expect: {}
