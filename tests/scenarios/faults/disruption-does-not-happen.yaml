scenario: an executor reported disrupted that still exists after its drain is deleted by the controller, with the reported cause
about: SPOT, SHRINK-2 (drain_timeout), END-1; ask 12, faults 73 and 97
config: {drain_timeout: 2m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: evicted}
- expect: {drain: [1], create: [2]}
- disrupt: {1: preempted}
- pods: {1: {running: {ready: false}}}
- engine: {busy: [1]}
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: terminating}
- pods: {1: gone}
- expect: {lose: {1: evicted}}
