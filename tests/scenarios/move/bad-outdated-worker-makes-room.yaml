scenario: a worker of an earlier bad release makes room for the replacement of a displaced one
about: MOVE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- template: {default: 1}
- expect: {create: [3]}
- template: {default: 2}
- expect: {}
- pods: {1: {running: {worker: {displaced: true}}}, 3: {running: {ready: false}}}
- expect: {drain: [3], create: [4], restore: [4]}
