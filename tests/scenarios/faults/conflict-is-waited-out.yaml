scenario: a scale-down victim that has changed survives until the change is observed, and is then reconsidered
about: SHRINK-1 (Conflict), SEE-5 (after a failed precondition); faults 4 and 32
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 60s
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 1}
- expect: {delete: [2]}
- advance: 1m
- expect: {}
- state: {default: {target: 1, counting: 2, unmet: [excess, waiting_for_schedule]}}
- pods: {2: {pending: {on_node: true}}}
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
