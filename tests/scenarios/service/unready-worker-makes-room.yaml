scenario: on a full cluster, a rollout removes an unready worker before another template's unscheduled ones
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: idle}}
- template: {default: 1}
- expect: {create: [2]}
- pods: {1: {running: {ready: false}}, 2: {pending: {on_node: false}}}
- template: {default: 2}
- expect: {drain: [1], delete: [], create: [3]}
