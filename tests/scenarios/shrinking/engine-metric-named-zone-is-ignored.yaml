scenario: metrics that an engine reports under its own names, such as zone, do not change the removal order
about: SHRINK-2; only what the cluster shows says where executors are, and here it says nothing.
config: {suspicious_loss: never}
groups: {default: {target: 3, scale_down: idle, idle_timeout: 10s}}
steps:
- pods: {1: {running: {node: a-1}}, 2: {running: {node: a-2}}, 3: {running: {node: a-3}}}
- engine: {registered: [1, 2, 3], metrics: {1: {zone: 1}, 2: {zone: 2}, 3: {zone: 2}}}
- engine: {idle: [1]}
- advance: 1s
- engine: {idle: [2, 3]}
- advance: 10s
- expect: {create: [1, 2, 3]}
- target: {default: 2}
- expect: {drain: [1]}
