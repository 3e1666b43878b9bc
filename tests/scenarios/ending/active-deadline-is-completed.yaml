scenario: an executor that reaches its template's deadline is completed
about: END-4, FAIL-2; activeDeadlineSeconds was asked for. Who reaches it before it has started well failed to start
config: {max_failures: 0}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 10m
- pods: {1: {failed: {exit_code: 137, reason: DeadlineExceeded}}}
- expect: {lose: {1: completed}, delete: [1], create: [2]}
- pods: {1: gone, 2: {failed: {reason: DeadlineExceeded}}}
- expect: {lose: {2: {start_failed: {reason: DeadlineExceeded}}}, delete: [2], halt: failure_budget}
