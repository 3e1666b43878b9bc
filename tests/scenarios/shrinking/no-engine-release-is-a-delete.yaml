scenario: without an engine, a release deletes at once, and a running executor is never asked to drain
about: SHRINK-2; a drain is a delete there, its cause is still released
config: {engine: none, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {release: [1, 2]}
- expect: {delete: [1, 2], create: [3, 4]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: released, 2: released}}
