scenario: memory exactly at the threshold causes no resize, one byte more does, and a limit is never lowered
about: SIZE; resize plugin suite (threshold)
config: {max_failures: 100}
groups: {default: {target: 3, resources: {memory: 1000Mi}, resize: {threshold: 90, percent: 10, max: 4000Mi}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {metrics: {1: {memory: 943718400}, 2: {memory: 943718401}, 3: {memory: 1Mi}}}
- expect: {resize: {2: "1100Mi"}}
