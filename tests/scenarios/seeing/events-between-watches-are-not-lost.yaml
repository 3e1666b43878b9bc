scenario: events between the end of a watch and its resumption are not lost
about: SEE-4, END-1; watch suite, faults 75 and 11
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect_within: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- watch: closed
- pods: {1: {failed: {exit_code: 3}}}
- advance: 1m
- expect_within: {lose: {1: app_failed}, delete: [1], create: [2]}
