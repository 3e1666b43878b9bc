scenario: while throttling pauses all writes, a victim's delete waits, but a refused create is withdrawn and a drain is requested
about: SHRINK-1, SHRINK-2, GROW-4; the delete goes out when the hold is over
config: {pending_protection: 0s, start_timeout: never, drain_timeout: 5m}
groups: {a: {target: 3}, b: {target: 0}}
steps:
- expect: {create: {a: [1, 2, 3]}}
- pods: {1: running, 2: {pending: {on_node: false}}, 3: {pending: {on_node: true}}}
- engine: {registered: [1]}
- replies: {create: {times: 1, with: {throttled: {retry_after: 30s}}}}
- target: {b: 1}
- expect: {create: {b: [4]}}
- target: {a: 2, b: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- advance: 29999ms
- expect: {}
- target: {a: 1}
- advance: 1ms
- expect: {delete: [2]}
- state: {a: {counting: 1}, b: {counting: 0, unmet: []}}
