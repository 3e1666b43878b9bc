scenario: with at_once 2, exactly two executors are replaced per interval
about: ROLL; at_once
groups: {default: {target: 4, roll: {every: 1h, at_once: 2, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- advance: 1h
- expect: {create: [5, 6]}
- state: {default: {target: 4, counting: 6}}
- pods: {5: running, 6: running}
- engine: {registered: [5, 6]}
- expect: {drain: [1, 2]}
- state: {default: {target: 4, counting: 4, unmet: []}}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: rolled, 2: rolled}}
- advance: 3599999ms
- expect: {}
