scenario: a resize is not repeated while its response is outstanding or its effect is not yet observed
about: SIZE, SEE-5
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: silence}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- engine: {metrics: {1: {memory: 960Mi}}}
- advance: 20s
- expect: {}
- answer: {resize: {1: ok}}
- engine: {metrics: {1: {memory: 970Mi}}}
- advance: 1m
- expect: {}
- pods: {1: running}
- engine: {metrics: {1: {memory: 990Mi}}}
- expect: {}
- engine: {metrics: {1: {memory: "1038090241"}}}
- replies: {resize: ok}
- expect: {resize: {1: "1210Mi"}}
