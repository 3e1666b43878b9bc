scenario: a disrupted executor that is never reported drained is deleted after exactly drain_timeout, with the reported reason as its cause
about: SPOT, SHRINK-2, END-1; no failure (END-4)
config: {drain_timeout: 5m, max_failures: 0}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: node_lost}
- expect: {drain: [1], create: [2]}
- state: {default: {target: 1, counting: 1, running: 1, pending: 0}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {1: node_lost}}
- pods: {1: gone}
- expect: {}
