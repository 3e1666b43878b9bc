scenario: a Ready worker that only waits for min_ready does not bring the previous template back
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {min_ready: 5000}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {recorded: silent}}}}
- advance: 5s
- template: {default: 1}
- expect: {create: [2]}
- pods: {2: {running: {worker: {recorded: silent}}}}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
- advance: 1m
- expect: {}
