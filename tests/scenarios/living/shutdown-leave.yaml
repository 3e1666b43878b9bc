scenario: a shutdown with leave leaves all executors running, and the next incarnation adopts them
about: LIVE-4, LIVE-1; nothing is drained, deleted or made, whatever is wanted
config: {drain_timeout: 5m, pending_protection: 0s, start_timeout: 10m}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1, 2]}
- shutdown: leave
- target: {default: 0}
- advance: 1h
- expect: {}
- target: {default: 3}
- crash: {list: {"1-1": running, "1-2": running, "1-3": running}}
- expect: {}
- target: {default: 4}
- expect: {create: ["2-1"]}
