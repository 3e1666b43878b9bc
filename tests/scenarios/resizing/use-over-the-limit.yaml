scenario: a large metric causes a single resize step, however many would be needed, and a negative or zero metric has no effect
about: SIZE
groups: {default: {target: 3, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], metrics: {1: {memory: 9223372036854775807}, 2: {memory: -1}, 3: {memory: 0}}}
- expect: {resize: {1: "1100Mi"}}
