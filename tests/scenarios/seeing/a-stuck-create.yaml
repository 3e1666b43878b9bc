scenario: a create without a response for stuck_after causes a finding and a relist, and the same create is retried
about: SEE-5, GROW-3. The id stays; nothing is doubled.
config: {stuck_after: 1m, relist_every: 1h, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {counting: 1, in_flight: 1, unmet: [waiting_for_answer]}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {list: 1, finding: [stuck]}
- replies: {create: ok}
- list: {}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- list: {1: running}
- expect: {}
