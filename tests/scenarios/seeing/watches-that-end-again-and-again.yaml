scenario: a watch that ends repeatedly is resumed after delays that double up to one minute
about: SEE-4. Fault 81; 1 s, 2 s, 4 s, 8 s, 16 s, 32 s, then a minute each. No listing comes of it.
config: {relist_every: 1h, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {watch: 0, list: 0}
- watch: closed
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {watch: 1}
- watch: closed
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {watch: 1}
- watch: closed
- advance: 4s
- watch: closed
- advance: 8s
- watch: closed
- advance: 16s
- watch: closed
- advance: 32s
- expect: {watch: 4}
- watch: closed
- advance: 59999ms
- expect: {}
- advance: 1ms
- watch: closed
- advance: 59999ms
- expect: {watch: 1}
- advance: 1ms
- expect: {watch: 1}
