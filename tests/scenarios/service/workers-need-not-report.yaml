scenario: workers that never report are available once Ready, and are removed without a confirmation
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {ready: false, worker: {recorded: silent}}}}
- state: {default: {ready: 0, at_target: false}}
- pods: {1: {running: {worker: {recorded: silent}}}}
- state: {default: {ready: 1, at_target: true}}
- template: {default: 1}
- expect: {create: [2]}
- pods: {2: {running: {worker: {recorded: silent}}}}
- expect: {drain: [1], delete: [1]}
