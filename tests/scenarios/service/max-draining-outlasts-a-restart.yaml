scenario: an outdated worker that an earlier incarnation has chosen counts toward max_draining
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {max_surge: {percent: 100}, max_draining: {count: 1}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: busy}}
- template: {default: 1}
- expect: {create: [3, 4]}
- pods: {3: running, 4: running}
- work: {3: {state: idle}, 4: {state: idle}}
- expect: {drain: [2]}
- crash:
    list:
      1: {running: {worker: {recorded: busy}}}
      2: {running: {worker: {recorded: draining}}}
      3: {running: {worker: {recorded: idle}}}
      4: {running: {worker: {recorded: idle}}}
- expect: {drain: ["1-2"]}
- work: {"1-2": {state: drained}}
- expect: {delete: ["1-2"], drain: ["1-1"]}
