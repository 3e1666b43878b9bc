scenario: if the zones of the nodes are known, executors in the fullest zone are removed first
about: SHRINK-2; all are idle for as long, but for what they keep. Four are in one zone, two in the other.
config: {suspicious_loss: never}
groups: {default: {target: 6, shrink: idle, idle_timeout: 10s}}
steps:
- pods: {1: {running: {node: a-1}}, 2: {running: {node: a-1}}, 3: {running: {node: a-2}}, 4: {running: {node: a-2}}, 5: {running: {node: b-1}}, 6: {running: {node: b-1}}}
- engine: {registered: [1, 2, 3, 4, 5, 6], metrics: {1: {cluster/zone: 1}, 3: {cluster/zone: 1}, 5: {cluster/zone: 2}}}
- engine: {idle: [5, 6, 1, 2, 3, 4]}
- advance: 10s
- expect: {create: [1, 2, 3, 4, 5, 6]}
- target: {default: 4}
- expect: {drain: [1, 2]}
- target: {default: 2}
- expect: {drain: [3, 5]}
