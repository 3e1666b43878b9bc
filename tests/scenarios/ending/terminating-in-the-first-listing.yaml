scenario: a pod that is terminating in the first listing is reported when it disappears, and its overdue time counts from that listing
about: END-1, LIVE-1, END-4. One goes in time, one outlives its grace; the engine has not registered them anew.
config: {overdue_after: 10s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
adopt: {"1-1": {terminating: {grace: 20s, created: 1h ago}}, "1-2": {terminating: {grace: 20s}}, "1-3": running}
steps:
- expect: {}
- pods: {"1-2": gone}
- expect: {lose: {"1-2": deleted_by_other}}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {lose: {"1-1": node_lost}, finding: [stuck]}
- state: {default: {counting: 1, running: 1}}
