scenario: after a crash, the limit is read from the pod, and the engine reports its metrics again
about: SIZE, LIVE-1
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- crash: {list: {"1-1": running}}
- expect: {}
- engine: {metrics: {"1-1": {memory: 990Mi}}}
- expect: {}
- engine: {metrics: {"1-1": {memory: 1000Mi}}}
- expect: {resize: {"1-1": "1210Mi"}}
