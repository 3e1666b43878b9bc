scenario: if tasks were reported before a crash, an adopted executor counts as busy until it is reported idle
about: SHRINK-2, LIVE-2
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], busy: [1, 2]}
- suspend: true
- expect: {drain: [1, 2]}
- advance: 1m
- crash: {list: {"1-1": running, "1-2": running}}
- engine: {registered: ["1-1", "1-2"], idle: ["1-2"]}
- advance: 5m
- pods: {"1-2": gone}
- expect: {drain: ["1-1", "1-2"], delete: ["1-2"], lose: {"1-2": released}}
- advance: 10h
- expect: {}
