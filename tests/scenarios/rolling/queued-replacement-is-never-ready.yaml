scenario: a queued replacement that is never Ready costs one executor, also after the template is restored
about: ROLL
config: {pending_protection: 60s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {4: {pending: {on_node: false, waiting: Queued}}}
- advance: 60s
- engine: {drained: [1]}
- pods: {1: gone, 4: {running: {ready: false}}}
- engine: {registered: [4]}
- advance: 1h
- expect: {create: [4], drain: [1], delete: [1], lose: {1: rolled}}
- template: {default: 0}
- pods: {5: {pending: {on_node: false, waiting: Queued}}}
- advance: 60s
- expect: {create: [5], drain: [4]}
