scenario: a suspension that is undone while throttling delays its deletes deletes no executor
about: SHRINK-4, GROW-4
config: {start_timeout: never}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: {pending: {on_node: true}}}
- replies: {create: {times: 1, with: {throttled: {retry_after: 30s}}}}
- target: {b: 1}
- expect: {create: {b: [2]}}
- suspend: true
- advance: 10s
- suspend: false
- advance: 1m
- expect_within: {delete: []}
- state: {a: {target: 1, counting: 1}}
