scenario: only counting executors make a listing suspicious, so with one of ten draining, a listing may lack all of them
about: SHRINK-5, GROW-1; nine count
config: {max_failures: 100, backoff_after: 100, drain_timeout: 1h}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- target: {default: 9}
- engine: {release: [10]}
- expect: {drain: [10]}
- list: {1: running, 2: running, 10: running}
- expect_within: {finding: [], create: [11, 12, 13, 14, 15, 16, 17]}
- state: {default: {counting: 9, running: 3}}
