scenario: a replacement created before the Conflict arrived is excess, and is deleted when its protection ends
about: GROW-6, GROW-1, SHRINK-1; the one that was let live runs, so it is no victim
config: {start_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- pods: {1: pending}
- expect: {create: [1]}
- replies: {delete: {times: 1, with: conflict}}
- advance: 5m
- expect: {delete: [1], create: [2]}
- pods: {1: running}
- engine: {registered: [1]}
- state: {default: {counting: 2, unmet: [waiting_for_schedule, excess]}}
- wake: 1m
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- list: {1: running}
- expect: {lose: {2: shrunk}}
- state: {default: {counting: 1, unmet: []}}
