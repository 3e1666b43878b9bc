scenario: a resize that the quota refuses is not retried, and does not delay a kill
about: SIZE, SHRINK-2, SEE-5
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: quota}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- advance: 2m
- expect: {}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {delete: [1]}
