scenario: a terminating namespace holds a group as a quota does, and creates needed in the meantime wait for the same retry
about: FAIL-3 (not yet, namespace_gone); faults 17 and 69
config: {quota_retry: 10s, quota_retry_max: 2m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: terminating}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {unmet: [namespace_gone]}}
- target: {default: 3}
- advance: 9999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {create: [1, 2, 3]}
- advance: 1m
- expect: {}
- state: {default: {target: 3, counting: 3}}
