scenario: an executor killed while its resize is open is deleted once the resize has closed
about: SIZE, SEE-5, SHRINK-2
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: silence}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {}
- answer: {resize: {1: ok}}
- expect: {}
- pods: {1: running}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
