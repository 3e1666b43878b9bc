scenario: a listing started before an executor was created does not affect it, even if it arrives after the registration
about: SEE-2, END-3, GROW-5; fault 3 (SPARK-33711)
config: {missing_tolerance: 30s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 10s
- target: {default: 2}
- expect: {create: [2]}
- engine: {registered: [2]}
- advance: 40s
- list: {started: 55s ago, revision: before 5, pods: {1: running}}
- expect: {}
- state: {default: {target: 2, counting: 2}}
- list: {1: running}
- expect: {lose: {2: vanished}, halt: failure_budget}
