scenario: a refused create that is no longer needed is withdrawn without a notice, and its sequence number is not reused
about: END-4, GROW-3, FAIL-3. Nothing is deleted, for no pod was.
config: {quota_retry: 10s, max_failures: 0}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {create: quota}
- target: {default: 3}
- expect: {create: [2, 3]}
- state: {default: {target: 3, unmet: [quota]}}
- target: {default: 1}
- expect: {}
- state: {default: {target: 1, counting: 1, unmet: []}}
- replies: {create: ok}
- advance: 1m
- expect: {}
- target: {default: 2}
- expect: {create: [4]}
