scenario: if a fleet is suspended when its controller crashes, the next controller releases its executors
about: SHRINK-4, LIVE-2; the checkpoint has the suspension, and drains are requested again
config: {drain_timeout: 5m, start_timeout: never, stuck_after: 1h}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- suspend: true
- expect: {drain: [1, 2]}
- advance: 1m
- crash: {list: {"1-1": running, "1-2": {pending: {on_node: true}}}}
- expect: {drain: ["1-1"], delete: ["1-2"]}
- state: {default: {target: 2, counting: 0, unmet: [suspended]}}
- advance: 5m
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {lose: {"1-1": released, "1-2": released}}
