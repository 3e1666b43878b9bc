scenario: unscheduled executors with an outdated template are replaced at once
about: ROLL, GROW-6; what the template of before asked for may never be there
adopt: {"1-1": {pending: {on_node: false, labels: {evenkeel.dev/template: "ab"}}}, "1-2": {pending: {on_node: false}}}
groups: {default: {target: 2}}
steps:
- expect: {delete: ["1-1"], create: [1]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": rolled}}
- pods: {1: {pending: {on_node: false}}}
- advance: 2h
- expect: {}
