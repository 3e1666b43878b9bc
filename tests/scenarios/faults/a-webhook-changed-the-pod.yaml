scenario: a pod with a different template label is rolled only if rolling on change is enabled
about: ROLL (on_change), SEE-1; fault 96 (karpenter#1293, karpenter-provider-cluster-api#28)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
adopt: {"1-1": {running: {group: calm, labels: {"evenkeel.dev/template": ffff}}}, "1-2": {running: {group: keen, labels: {"evenkeel.dev/template": ffff}}}}
groups: {calm: {target: 1, roll: {every: never, on_change: false}}, keen: {target: 1, roll: {every: never, on_change: true}}}
steps:
- engine: {registered: ["1-1", "1-2"]}
- expect: {create: {keen: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {drain: ["1-2"]}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- advance: 24h
- expect: {delete: ["1-2"], lose: {"1-2": rolled}}
- state: {calm: {counting: 1, running: 1, unmet: []}, keen: {counting: 1, running: 1, unmet: []}}
