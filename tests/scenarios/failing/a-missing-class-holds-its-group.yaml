scenario: a PriorityClass that does not exist yet holds the group, which continues once it does
about: FAIL-3; the id is kept, and even a budget of 0 failures does not halt the fleet
config: {quota_retry: 10s, backoff_after: 1, max_failures: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: class_missing}}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {unmet: [not_permitted], reasons: [priority_class_missing]}}
- advance: 10s
- expect: {create: [1]}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- state: {default: {counting: 1, unmet: [], reasons: []}}
