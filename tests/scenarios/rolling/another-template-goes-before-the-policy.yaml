scenario: an executor with an outdated template is rolled before the executor that the policy would pick
about: ROLL; on_change, first and without waiting for the turn
adopt: {"1-1": {running: {created: 9h ago}}, "1-2": {running: {created: 1m ago, labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 2, roll: {every: 1h, policy: oldest}}}
steps:
- engine: {registered: ["1-1", "1-2"]}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {drain: ["1-2"]}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": rolled}}
- advance: 59m
- expect: {}
- advance: 1m
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: ["1-1"]}
