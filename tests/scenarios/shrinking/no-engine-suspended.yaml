scenario: without an engine, the running and pending executors of a suspended fleet are deleted at once
about: SHRINK-4, SHRINK-2; max_deletes bounds an excess, not a suspension
config: {engine: none, start_timeout: never, pending_protection: 60s, max_deletes: {size: 1, every: 1h}}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: false}}}
- suspend: true
- expect: {delete: [1, 2, 3]}
- state: {default: {target: 3, counting: 0, unmet: [suspended]}}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: released, 2: released, 3: released}}
- suspend: false
- expect: {create: [4, 5, 6]}
