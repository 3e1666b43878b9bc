scenario: an executor whose resize is forbidden is left unchanged, with a finding
about: SIZE
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: forbidden}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}, finding: [refused]}
- replies: {resize: ok}
- advance: 1h
- engine: {metrics: {1: {memory: 999Mi}}}
- expect: {}
