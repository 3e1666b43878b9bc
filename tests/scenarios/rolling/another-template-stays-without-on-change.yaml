scenario: with on_change false, executors with an outdated template stay, and are rolled on schedule like all others
about: ROLL; on_change false
adopt: {"1-1": {running: {created: 1h ago}}, "1-2": {running: {created: 1m ago, labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 2, roll: {every: 1h, policy: oldest, on_change: false}}}
steps:
- engine: {registered: ["1-1", "1-2"]}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {drain: ["1-1"]}
