scenario: registered executors that are missing from a listing end at once, each with the cause that its known state implies
about: GROW-5, END-1, END-3; lifecycle suite (missing executors), where Spark waits 30 s after the registration in each case
config: {missing_tolerance: 30s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- target: {default: 2}
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- pods: {1: running}
- engine: {registered: [1, 2, 3]}
- expect: {}
- list: {started: 0s ago, pods: {}}
- expect: {lose: {1: deleted_by_other, 2: vanished}, create: [4, 5]}
- advance: 30s
- list: {started: 0s ago, pods: {4: running, 5: running}}
- expect_within: {lose: {3: missing}}
