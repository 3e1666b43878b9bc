scenario: a halted fleet does not release a group below its minimum, since it could not create new executors
about: GANG, FAIL-1; the time begins anew when it resumes
config: {max_failures: 0}
groups: {default: {target: 3, minimum: 3, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect_within: {create: [1, 2, 3], halt: failure_budget}
- pods: {3: gone}
- wake: never
- advance: 1h
- expect: {}
- engine: {resume: true}
- pods: {4: {pending: {on_node: false}}}
- expect: {create: [4]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1, 2], delete: [4]}
