scenario: an executor whose create was refused and that is reported failed is withdrawn, and is not a failure
about: SHRINK-2, END-4; no pod was, so there is nothing to tell or to count
config: {max_failures: 0, backoff_after: 1, start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {default: 1}
- expect: {create: [1]}
- engine: {failed: {1: slow}}
- expect: {}
- advance: 10s
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- state: {default: {counting: 1, unmet: []}}
