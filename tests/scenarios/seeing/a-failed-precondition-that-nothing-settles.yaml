scenario: if neither an event nor a listing follows a failed precondition within stuck_after, that causes a relist and a finding
about: SEE-5, SHRINK-1. By the listing it runs, and is no victim any more.
config: {stuck_after: 1m, pending_protection: 0s, relist_every: 1h, watch_silence: 1h, max_failures: 0}
groups: {default: {target: 1}}
steps:
- pods: {1: pending}
- expect_within: {create: [1]}
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 0}
- expect: {delete: [1]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {list: 1, finding: [stuck]}
- list: {1: running}
- expect: {}
- state: {default: {counting: 1, running: 1}}
