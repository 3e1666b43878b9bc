scenario: an unseen executor of an earlier incarnation that the engine reports disrupted is drained and replaced when its pod appears
about: LIVE-1, SPOT
config: {start_timeout: never, drain_timeout: 5m, missing_tolerance: 5m}
groups: {default: {target: 2}}
adopt: {"1-1": running}
steps:
- expect: {create: [1]}
- engine: {registered: ["1-1", "1-5"]}
- disrupt: {"1-5": preempted}
- expect: {}
- pods: {1: running, "1-5": running}
- engine: {registered: [1]}
- expect: {drain: ["1-5"]}
- engine: {drained: ["1-5"]}
- expect: {delete: ["1-5"]}
- pods: {"1-5": gone}
- expect: {lose: {"1-5": preempted}}
- state: {default: {counting: 2, running: 2}}
