scenario: a shutdown does not wait for a finished pod that another client's finalizer holds
about: LIVE-4, END-1; nothing runs in it any more, and it is being deleted; one that may still run is waited for until it is overdue
config: {overdue_after: 60s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- shutdown: delete
- expect: {delete: [1, 2]}
- pods: {1: {failed: {exit_code: 143, deleting: true}}, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
- advance: 4s
- expect: {list: 0}
- advance: 1s
- expect: {list: 1}
