scenario: a killed executor whose pod outlives its grace period by a minute is reported killed once, and its delete is not resent
about: END-1 (overdue), END-2; fault 14 and A6 (stuck terminating, finalizer held)
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [2]}
- pods: {1: {terminating: {grace: 10s}}}
- advance: 69999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: killed}, finding: [stuck]}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- pods: {1: gone}
- expect: {}
