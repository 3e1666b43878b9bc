scenario: a shutdown that drains waits for a busy worker, but only briefly for one that has never reported
about: LIVE-4, SHRINK-2, WORK
groups: {default: {target: 2, self_reporting: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}}
- shutdown: drain
- advance: 5s
- pods: {2: gone}
- expect: {drain: [1, 2], delete: [2], lose: {2: released}}
- advance: 10h
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
