scenario: a lower target keeps idle workers while it can remove pending pods instead, even protected ones
about: WORK, SHRINK-1
groups: {default: {target: 2, self_reporting: true, report_timeout: 1h}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: idle}, 2: {state: idle}}
- target: {default: 3}
- pods: {3: {pending: {on_node: false}}}
- target: {default: 2}
- expect: {create: [3]}
- advance: 60s
- expect: {delete: [3]}
