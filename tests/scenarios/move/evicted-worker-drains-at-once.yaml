scenario: an evicted worker is replaced and told to stop at once, and is deleted after its task
about: MOVE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- pods: {1: {running: {worker: {evicted: true}}}}
- expect: {create: [2], drain: [1]}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
