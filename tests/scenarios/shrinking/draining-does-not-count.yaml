scenario: a draining executor no longer counts, so it is replaced at once if the target stays, and no other is removed if the target falls
about: SHRINK-2, GROW-1; a release changes no target
config: {drain_timeout: 5m, pending_protection: 0s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], release: [1]}
- expect: {drain: [1], create: [3]}
- state: {default: {target: 2, counting: 2}}
- pods: {3: {pending: {on_node: false}}}
- target: {default: 1}
- expect: {delete: [3]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone, 3: gone}
- expect: {lose: {1: released, 3: shrunk}}
