scenario: a displaced worker is told to stop once its replacement is available, and is deleted after its task
about: MOVE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- pods: {1: {running: {worker: {displaced: true}}}}
- expect: {create: [3]}
- pods: {3: {running: {worker: {recorded: silent}}}}
- advance: 1h
- work: {1: {state: busy, reply: continue}}
- expect: {}
- work: {3: {state: idle}}
- expect: {drain: [1]}
- work: {1: {state: busy, reply: stop}}
- work: {1: {state: drained}}
- expect: {delete: [1]}
