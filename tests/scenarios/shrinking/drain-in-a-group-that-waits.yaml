scenario: with replace after_termination, a released executor is replaced only when it is gone
about: SHRINK-2, GROW-1
config: {drain_timeout: 5m}
groups: {default: {target: 1, replace: after_termination}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], release: [1]}
- expect: {drain: [1]}
- state: {default: {counting: 0, unmet: [waiting_for_termination]}}
- engine: {drained: [1]}
- pods: {1: terminating}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}, create: [2]}
