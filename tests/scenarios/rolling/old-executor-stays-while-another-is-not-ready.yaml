scenario: an old executor stays although its replacement is Ready, as long as releasing it would leave too few ready executors
about: ROLL
config: {max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {3: failed}
- expect: {create: [4, 5], lose: {3: app_failed}, delete: [3]}
- pods: {3: gone, 4: running, 5: {running: {ready: false}}}
- engine: {registered: [4, 5]}
- expect: {}
- pods: {5: running}
- expect: {drain: [1]}
