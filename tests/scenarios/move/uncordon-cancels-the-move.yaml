scenario: a worker that is no longer displaced stays, and its pending replacement is deleted
about: MOVE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- pods: {1: {running: {worker: {displaced: true}}}}
- expect: {create: [3]}
- pods: {3: pending}
- pods: {1: running}
- expect: {delete: [3]}
- work: {1: {state: busy, reply: continue}}
