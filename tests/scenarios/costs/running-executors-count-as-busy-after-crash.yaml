scenario: after a crash, running executors count as busy until they register again and are reported idle
about: COST, LIVE-1
config: {max_idle: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- crash: {list: {"1-1": running, "1-2": running}}
- engine: {registered: ["1-1"], idle: ["1-1"]}
- advance: 6m
- expect: {}
- engine: {registered: ["1-2"], idle: ["1-2"]}
- advance: 5m
- expect: {drain: ["1-1", "1-2"]}
