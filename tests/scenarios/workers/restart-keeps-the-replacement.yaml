scenario: after a restart during a rollout, the idle replacement stays and the busy old worker is chosen again
about: WORK, ROLL, LIVE-2
groups: {default: {target: 1, self_reporting: true}}
steps:
- pods: {1: running}
- work: {1: {state: busy}}
- template: {default: 1}
- pods: {2: running}
- work: {2: {state: idle}}
- expect: {create: [1, 2], drain: [1]}
- crash: {list: {"1-1": running, "1-2": running}}
- work: {"1-2": {state: idle, reply: continue}}
- expect: {}
- work: {"1-1": {state: busy, reply: stop}}
- expect: {drain: ["1-1"]}
