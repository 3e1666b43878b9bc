scenario: the deletion cost orders idle workers, but does not put a busy one first
about: SERVICE
groups: {default: {target: 3, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {running: {worker: {deletion_cost: -5}}}, 2: {running: {worker: {deletion_cost: -9}}}, 3: running}
- work: {1: {state: idle}, 2: {state: busy}, 3: {state: idle}}
- target: {default: 2}
- expect: {drain: [1]}
