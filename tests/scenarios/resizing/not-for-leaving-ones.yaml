scenario: executors that are draining, disrupted, marked for deletion or terminating are not resized
about: SIZE, GROW-1
groups: {default: {target: 4, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- target: {default: 0}
- engine: {release: [1], kill: [3]}
- disrupt: {2: preempted}
- pods: {4: terminating}
- expect: {drain: [1, 2, 4], delete: [3]}
- engine: {metrics: {1: {memory: 950Mi}, 2: {memory: 950Mi}, 3: {memory: 950Mi}, 4: {memory: 950Mi}}}
- advance: 1m
- expect: {}
