scenario: a new template replaces the replacement of a stalled rollout at once, and the old executors stay
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {4: {running: {ready: false}}}
- engine: {registered: [4]}
- advance: 1h
- expect: {create: [4]}
- template: {default: 2}
- expect: {drain: [4], create: [5]}
- engine: {drained: [4]}
- pods: {4: gone, 5: running}
- expect: {delete: [4], lose: {4: rolled}}
- state: {default: {reasons: [waiting_for_registration]}}
- engine: {registered: [5]}
- expect: {drain: [1]}
