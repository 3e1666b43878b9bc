scenario: the executor with the highest metric is replaced, the older on a tie, and an executor that never reported the metric comes last
about: ROLL; the policy highest, ties are broken by age, then id
groups: {default: {target: 0, roll: {every: 1h, at_once: 2, policy: {highest: gc_time}}}}
steps:
- replies: {create: silence}
- target: {default: 5}
- expect: {create: [1, 2, 3, 4, 5]}
- answer: {create: {1: ok, 4: ok}}
- advance: 1s
- answer: {create: {2: ok, 3: ok, 5: ok}}
- replies: {create: ok}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5], metrics: {2: {gc_time: 7}, 3: {gc_time: 9}, 4: {gc_time: 7}, 5: {gc_time: 7, other: 99}}}
- advance: 3599s
- expect: {create: [6, 7]}
- pods: {6: running, 7: running}
- engine: {registered: [6, 7]}
- expect: {drain: [3, 4]}
- engine: {drained: [3, 4], metrics: {6: {gc_time: 0}, 7: {gc_time: 1}}}
- pods: {3: gone, 4: gone}
- expect: {delete: [3, 4], lose: {3: rolled, 4: rolled}}
- advance: 1h
- expect: {create: [8, 9]}
- pods: {8: running, 9: running}
- engine: {registered: [8, 9]}
- expect: {drain: [2, 5]}
