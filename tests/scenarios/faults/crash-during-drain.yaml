scenario: the next controller continues a drain that a crash interrupted, and asks for it only once
about: LIVE-2, SHRINK-2, LIVE-1; fault 55 (materialize#15947)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {release: [2]}
- expect: {drain: [2]}
- crash: {list: {"1-1": running, "1-2": running}}
- engine: {registered: ["1-1", "1-2"]}
- expect: {drain: ["1-2"]}
- state: {default: {target: 1, counting: 1}}
- engine: {release: ["1-2"]}
- expect: {}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": released}}
