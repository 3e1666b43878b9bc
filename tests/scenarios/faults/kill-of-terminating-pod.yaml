scenario: killing a pod that another client is deleting sends no delete, and the cause is deleted_by_other
about: END-1 (on the oldest view), END-2, SHRINK-2; faults 14 and 25
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {terminating: {grace: 60s}}}
- expect: {drain: [1], create: [2]}
- engine: {kill: [1]}
- engine: {failed: {1: heartbeat}}
- expect: {}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {1: deleted_by_other}}
- pods: {1: gone}
- expect: {}
