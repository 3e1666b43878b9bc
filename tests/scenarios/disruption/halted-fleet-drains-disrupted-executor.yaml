scenario: in a halted fleet, a disrupted executor is drained and not replaced
about: SPOT, FAIL-1
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], halt: failure_budget}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 0, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [3, 4]}
