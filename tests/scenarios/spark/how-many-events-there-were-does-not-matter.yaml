scenario: only the final state of the pods matters, not the events in between
about: SEE-2, GROW-1, END-1; store suite (one batch with many snapshots)
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {waiting: ContainerCreating}}}
- pods: {1: running, 2: {running: {ready: false}}}
- pods: {1: unknown, 2: {running: {ready: true}}}
- pods: {1: running}
- pods: {1: running}
- engine: {registered: [1, 2]}
- engine: {registered: [2, 1]}
- expect: {}
- state: {default: {counting: 2, running: 2, pending: 0, unmet: []}}
