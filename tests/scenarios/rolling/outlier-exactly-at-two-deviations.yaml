scenario: an executor at exactly two standard deviations is not an outlier, so the highest is replaced instead
about: ROLL; the policy outlier and its fallback. Four at 0 and one at 5 have mean 1 and deviation 2, so that 5 is at the bound
groups: {default: {target: 5, roll: {every: 1h, policy: {outlier: duration}}}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5], metrics: {1: {duration: 0}, 2: {duration: 0}, 3: {duration: 5}, 4: {duration: 0}, 5: {duration: 0}}}
- advance: 1h
- expect: {create: [6]}
- pods: {6: running}
- engine: {registered: [6]}
- expect: {drain: [3]}
