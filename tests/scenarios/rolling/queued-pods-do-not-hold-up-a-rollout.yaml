scenario: an available replacement releases the old executor, once the rest of the group has been queued for pending_protection
about: ROLL, GROW-8; the quota is below the target, so the group would never have enough available executors
adopt: {"1-1": {running: {labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 1}}
steps:
- engine: {registered: ["1-1"]}
- expect: {create: [1]}
- target: {default: 2}
- expect: {create: [2]}
- pods: {1: running, 2: {pending: {on_node: false, waiting: Queued}}}
- engine: {registered: [1]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: ["1-1"]}
