scenario: a halted fleet does not retry an unclear create, but continues deletes and drains
about: FAIL-1, GROW-3, SHRINK-2
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- replies: {create: {times: 1, with: timeout}}
- target: {default: 4}
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- pods: {1: gone}
- advance: 2m
- expect: {}
- engine: {kill: [2], release: [3]}
- engine: {drained: [3]}
- expect: {delete: [2, 3], drain: [3]}
- pods: {2: gone, 3: gone}
- expect: {lose: {2: killed, 3: released}}
- state: {default: {target: 4, counting: 1, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [4, 5, 6, 7]}
