scenario: with consolidate, idle executors leave in the order that empties nodes soonest
about: SHRINK-2; node a keeps the busy executor 1, b has two idle executors, and c has one
config: {suspicious_loss: never}
groups: {default: {target: 5, scale_down: idle, idle_timeout: 10s, consolidate: true}}
steps:
- pods: {1: {running: {node: a}}, 2: {running: {node: a}}, 3: {running: {node: b}}, 4: {running: {node: b}}, 5: {running: {node: c}}}
- engine: {registered: [1, 2, 3, 4, 5], idle: [2, 3, 4, 5]}
- advance: 10s
- expect: {create: [1, 2, 3, 4, 5]}
- target: {default: 4}
- expect: {drain: [5]}
- target: {default: 2}
- expect: {drain: [3, 4]}
- target: {default: 1}
- expect: {drain: [2]}
