scenario: with at_once 2 and one outlier, only the outlier is replaced
about: ROLL; the policy outlier
groups: {default: {target: 6, roll: {every: 1h, at_once: 2, policy: {outlier: duration}}}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5, 6], metrics: {1: {duration: 0}, 2: {duration: 0}, 3: {duration: 0}, 4: {duration: 6}, 5: {duration: 0}, 6: {duration: 0}}}
- advance: 1h
- expect: {create: [7]}
