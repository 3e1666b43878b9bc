scenario: successful creates whose pods never appear are startup failures, and start a backoff
about: GROW-5, FAIL-1, FAIL-2; allocator suite, where Spark retries for ever
config: {backoff_after: 2, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- list: {}
- expect: {lose: {1: vanished, 2: vanished}}
- state: {default: {counting: 0, unmet: [backing_off]}}
- wake: 30s
- advance: 30s
- expect: {create: [3]}
- engine: {registered: [3]}
- expect: {create: [4]}
