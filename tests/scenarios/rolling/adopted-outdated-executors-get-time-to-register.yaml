scenario: adopted executors with an outdated template are replaced if they have not registered again after a minute
about: ROLL, LIVE-2
adopt: {"1-1": {running: {labels: {evenkeel.dev/template: "ab"}}}, "1-2": {running: {labels: {evenkeel.dev/template: "ab"}}}}
groups: {default: {target: 2}}
steps:
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {drain: ["1-1"]}
