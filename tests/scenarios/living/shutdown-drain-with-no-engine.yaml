scenario: without an engine, a shutdown with drain deletes at once, with cause released
about: LIVE-4, SHRINK-2; a drain is a delete there
config: {engine: none, drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: true}}}
- shutdown: drain
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: released, 2: released}}
