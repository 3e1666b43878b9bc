scenario: a restarted driver keeps workers that have not reported, and completes a removal that a worker confirms
about: WORK, LIVE-2, GROW-6
groups: {default: {target: 3, self_reporting: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: busy}, 2: {state: idle}, 3: {state: busy}}
- target: {default: 2}
- expect: {drain: [2]}
- crash: {list: {"1-1": running, "1-2": running, "1-3": running}}
- advance: 10h
- expect: {}
- work: {"1-2": {state: drained, reply: stop}, "1-1": {state: busy, reply: continue}}
- expect: {delete: ["1-2"]}
