scenario: a pod that never belonged to the fleet and leaves the watch without the fleet label is ignored
about: SEE-1 (foreign), SEE-4. No finding, no loss, no delete.
config: {max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {9: {running: {labels: {"evenkeel.dev/fleet": other}}}}
- expect: {}
- state: {default: {counting: 1, running: 1}}
