scenario: if the replacement is queued, the old executor is removed first, and no other until as many executors are healthy as before
about: ROLL, GROW-6; the fleet fills its quota, so the new one would wait for good. Another fleet may take the place meanwhile.
config: {pending_protection: 60s}
adopt: {"1-1": {running: {labels: {evenkeel.dev/template: "ab"}}}, "1-2": {running: {labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 2}}
steps:
- engine: {registered: ["1-1", "1-2"]}
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false, waiting: Queued}}}
- wake: 60s
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: ["1-1"]}
- engine: {drained: ["1-1"]}
- pods: {"1-1": gone}
- expect: {delete: ["1-1"], lose: {"1-1": rolled}}
- advance: 1h
- expect: {}
- pods: {1: running}
- expect: {}
- engine: {registered: [1]}
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: ["1-2"]}
