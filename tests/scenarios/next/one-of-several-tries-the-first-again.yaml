scenario: of several executors created at once, only the last retries the first template
about: NEXT
groups: {default: {target: 1, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- expect_within: {create: [1, 2], fallback: {2: 1}}
- advance: 30s
- target: {default: 3}
- expect: {create: [3, 4], fallback: {3: 1}}
