scenario: when executors and then their replacements are reclaimed, new executors are created from the fallback
about: NEXT; a wave counts once, however many it takes
groups: {default: {target: 3, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 1h
- expect_within: {create: [1, 2, 3]}
- disrupt: {1: preempted, 2: preempted}
- expect_within: {create: [4, 5], fallback: {}}
- pods: {4: running, 5: running}
- engine: {registered: [4, 5], drained: [1, 2]}
- pods: {1: gone, 2: gone}
- advance: 9m
- disrupt: {4: node_lost}
- expect_within: {create: [6], fallback: {6: 1}}
