scenario: an executor rolled for its age is replaced from the template in use, even if a better template is due for a trial
about: NEXT, ROLL
groups: {default: {target: 1, fallbacks: [{after: 1m}], roll: {every: 10m}}}
steps:
- pods: {1: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- expect_within: {create: [1, 2], fallback: {2: 1}}
- advance: 9m
- expect: {create: [3], fallback: {3: 1}}
