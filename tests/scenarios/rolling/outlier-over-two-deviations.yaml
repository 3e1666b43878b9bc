scenario: the executor more than two population standard deviations above the mean is replaced
about: ROLL; the policy outlier. Five at 0 and one at 6 have mean 1 and deviation 2.24, so that 6 is over the bound of 5.47
groups: {default: {target: 6, roll: {every: 1h, policy: {outlier: duration}}}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5, 6], metrics: {1: {duration: 0}, 2: {duration: 0}, 3: {duration: 0}, 4: {duration: 6}, 5: {duration: 0}, 6: {duration: 0}}}
- advance: 1h
- expect: {create: [7]}
- pods: {7: running}
- engine: {registered: [7]}
- expect: {drain: [4]}
