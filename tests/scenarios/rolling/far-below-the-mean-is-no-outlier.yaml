scenario: an executor far below the mean is not an outlier, so the highest is replaced, and an executor without the metric stays
about: ROLL; the policy outlier looks above the mean only
groups: {default: {target: 7, roll: {every: 1h, policy: {outlier: duration}}}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7], metrics: {2: {duration: 100}, 3: {duration: 100}, 4: {duration: 101}, 5: {duration: 100}, 6: {duration: -9223372036854775808}, 7: {duration: 100}}}
- advance: 1h
- expect: {create: [8]}
- pods: {8: running}
- engine: {registered: [8]}
- expect: {drain: [4]}
