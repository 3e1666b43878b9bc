scenario: a 410 causes a listing at once, and events after that listing are seen
about: SEE-4, END-1; watch suite, faults 11 and 67
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect_within: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- watch: expired
- list: {1: running}
- pods: {1: {failed: {exit_code: 3}}}
- expect_within: {lose: {1: app_failed}, delete: [1], create: [2]}
