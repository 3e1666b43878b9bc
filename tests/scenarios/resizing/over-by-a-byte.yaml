scenario: an executor exactly at the threshold is not resized, and an executor one byte above it is
about: SIZE; threshold and percent are 90 and 10 where not said
groups: {default: {target: 2, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], metrics: {1: {memory: 943718400}, 2: {memory: 943718400}}}
- expect: {}
- engine: {metrics: {2: {memory: 943718401}}}
- expect: {resize: {2: "1100Mi"}}
