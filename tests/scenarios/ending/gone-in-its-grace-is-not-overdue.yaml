scenario: a pod that disappears a millisecond before it would be overdue is deleted_by_other
about: END-1. Also one whose container ends in time; there is nothing left to be overdue.
config: {overdue_after: 1s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {terminating: {grace: 2s}}, 2: {terminating: {grace: 2s}}}
- expect: {drain: [1, 2], create: [3, 4]}
- advance: 2999ms
- pods: {1: gone, 2: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}}
- advance: 1m
- expect: {}
