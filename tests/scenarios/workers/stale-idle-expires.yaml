scenario: an idle report expires after report_timeout, unless it is repeated
about: WORK
groups: {default: {target: 3, self_reporting: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: idle}, 2: {state: idle}, 3: {state: busy}}
- advance: 10s
- work: {2: {state: idle}}
- wake: 20s
- advance: 20s
- target: {default: 0}
- expect: {drain: [2]}
