scenario: the first of two decisions to delete sets the cause, but a drain is not yet such a decision
about: END-1, SHRINK-2, END-4. Killed, then given up as unhealthy; and asked to drain, then given up as unhealthy, which is a failure.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- expect: {create: [1, 2]}
- engine: {kill: [1], release: [2]}
- engine: {failed: {1: heartbeat, 2: heartbeat}}
- expect: {delete: [1, 2], drain: [2]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- pods: {2: gone}
- expect: {lose: {2: {unhealthy: {reason: heartbeat}}}, halt: failure_budget}
