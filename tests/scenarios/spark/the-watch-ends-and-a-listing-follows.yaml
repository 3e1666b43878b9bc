scenario: a watch that ends with 410 causes a listing and a new watch, which recover the changes in between
about: SEE-4, END-1, END-2; watch suite (close is only logged there)
config: {watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {}
- watch: expired
- advance: 1s
- expect_within: {list: 1, create: [], lose: {}}
- list: {2: {failed: {exit_code: 6}}}
- expect_within: {lose: {1: deleted_by_other, 2: {app_failed: {exit_code: 6}}}, delete: [2], create: [3, 4], watch: 1}
- pods: {3: running, 4: running}
- engine: {registered: [3, 4]}
- expect: {}
- state: {default: {counting: 2, running: 2}}
