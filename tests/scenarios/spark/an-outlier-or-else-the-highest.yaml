scenario: the policy picks the outlier if there is one, and otherwise the highest
about: ROLL (outlier, falls back to the highest); roll plugin suite (OUTLIER), whose no-fallback policy we do not have
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 6, roll: {every: 1h, policy: {outlier: duration}}}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5, 6]}
- engine: {metrics: {1: {duration: 10}, 2: {duration: 11}, 3: {duration: 12}, 4: {duration: 13}, 5: {duration: 12}, 6: {duration: 10}}}
- advance: 1h
- expect: {create: [7]}
- pods: {7: running}
- engine: {registered: [7]}
- expect: {drain: [4]}
- engine: {drained: [4]}
- pods: {4: gone}
- expect: {delete: [4], lose: {4: rolled}}
- engine: {metrics: {6: {duration: 1000}}}
- advance: 1h
- expect: {create: [8]}
- pods: {8: running}
- engine: {registered: [8]}
- expect: {drain: [6]}
