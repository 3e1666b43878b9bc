scenario: a pending executor is not resized until it runs, and then at once
about: SIZE
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- engine: {metrics: {1: {memory: 950Mi}}}
- expect: {}
- pods: {1: running}
- expect: {resize: {1: "1100Mi"}}
