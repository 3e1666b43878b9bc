scenario: after a crash, the next controller continues with the template that its executors show to be in use
about: NEXT, LIVE-2
groups: {default: {target: 3, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 5m
- pods: {2: gone, 3: gone, 4: running, 5: running}
- engine: {registered: [4, 5]}
- expect_within: {create: [1, 2, 3, 4, 5], fallback: {4: 1, 5: 1}}
- crash: {list: {1: running, 4: running, 5: {failed: {exit_code: 1}}}}
- engine: {registered: ["1-1", "1-4"]}
- expect_within: {create: [1], fallback: {1: 1}}
