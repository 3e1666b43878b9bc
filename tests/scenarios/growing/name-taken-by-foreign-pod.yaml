scenario: a create whose name is taken by a foreign pod is rejected, and the next attempt uses the next id
about: GROW-3, FAIL-3, END-1. Fault 87 (409 has several meanings).
config: {max_failures: 100, backoff_after: 2}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: exists_other}}
- target: {default: 1}
- expect_within: {create: [1, 2], lose: {1: create_rejected}, delete: []}
- pods: {2: running}
- engine: {registered: [2]}
- expect_within: {create: [], lose: {}, delete: []}
- state: {default: {target: 1, counting: 1, running: 1}}
