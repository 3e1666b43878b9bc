scenario: registered executors with an outdated template are replaced at_once at a time, without waiting for the interval
about: ROLL; on_change is the default, every is never
adopt: {"1-1": running, "1-2": {running: {labels: {evenkeel.dev/template: "ab"}}}, "1-3": {running: {labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 3}}
steps:
- expect: {}
- engine: {registered: ["1-1", "1-2", "1-3"]}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {drain: ["1-2"]}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- expect_within: {delete: ["1-2"], lose: {"1-2": rolled}}
- pods: {2: running}
- engine: {registered: [2], drained: ["1-3"]}
- pods: {"1-3": gone}
- expect_within: {lose: {"1-3": rolled}}
- advance: 10h
- expect: {}
- state: {default: {target: 3, counting: 3, unmet: []}}
