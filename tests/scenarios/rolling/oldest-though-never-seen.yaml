scenario: the age of a registered executor whose pod has not been seen counts from its create response
about: ROLL
groups: {default: {target: 1, roll: {every: 1h, policy: oldest}}}
steps:
- expect: {create: [1]}
- engine: {registered: [1]}
- advance: 10m
- target: {default: 2}
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 50m
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [1]}
