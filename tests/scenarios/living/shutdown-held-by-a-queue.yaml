scenario: a shutdown does not wait for a pod that was never scheduled, whatever holds it
about: LIVE-4, END-1
config: {overdue_after: 60s}
groups: {default: {target: 2}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: running}
- engine: {registered: [2]}
- shutdown: delete
- expect: {create: [1, 2], delete: [1, 2]}
- pods: {1: {terminating: {on_node: false, waiting: Queued, grace: 0s}}, 2: gone}
- expect: {lose: {1: killed, 2: killed}, list: 1}
