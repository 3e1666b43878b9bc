scenario: a displaced worker that does not serve needs no replacement first
about: MOVE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- pods: {2: {running: {ready: false, worker: {displaced: true}}}}
- expect: {create: [3], drain: [2]}
