scenario: with replace_fallbacks, a full group tries the first template with an extra executor, and then replaces the others at ROLL's pace
about: NEXT, ROLL; a trial that comes to nothing leaves all as it is
groups: {default: {target: 2, fallbacks: [{after: 1m}], replace_fallbacks: true}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone, 3: running, 4: running}
- engine: {registered: [3, 4]}
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- wake: 30s
- advance: 30s
- expect: {create: [5], fallback: {}}
- pods: {5: {pending: {on_node: false}}}
- advance: 1m
- expect: {delete: [5]}
- pods: {5: gone}
- expect: {lose: {5: released}}
- state: {default: {counting: 2, unmet: []}}
- wake: 1m
- advance: 1m
- expect: {create: [6], fallback: {}}
- pods: {6: running}
- engine: {registered: [6]}
- expect: {drain: [3]}
- engine: {drained: [3]}
- pods: {3: gone}
- expect_within: {create: [7], fallback: {}}
- pods: {7: running}
- engine: {registered: [7]}
- expect_within: {drain: [4]}
- engine: {drained: [4]}
- pods: {4: gone}
- expect_within: {lose: {4: rolled}}
- advance: 1h
- expect: {}
