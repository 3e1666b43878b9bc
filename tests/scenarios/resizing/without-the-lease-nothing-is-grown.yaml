scenario: without the lease, no executor is resized
about: SIZE, LIVE-1
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- engine: {metrics: {1: {memory: 950Mi}}}
- advance: 1m
- expect: {}
- lease: won
- expect: {}
- list: {"1-1": running}
- expect: {resize: {"1-1": "1100Mi"}}
