scenario: a pod that loses its label keeps running, and is adopted if the label returns
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- pods: {1: {running: {labels: {evenkeel.dev/fleet: null}}}}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- work: {1: {state: busy, reply: wait}}
- pods: {2: pending, 1: running}
- expect: {delete: [2]}
- work: {1: {state: busy, reply: continue}}
