scenario: an executor of an earlier incarnation that registers before its pod is seen is adopted as registered when the pod appears
about: LIVE-1, SHRINK-3, SHRINK-2; pending and registered it is drained, not deleted
config: {start_timeout: never, drain_timeout: 5m, missing_tolerance: 30s}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-5"]}
- expect: {}
- advance: 10s
- pods: {"1-5": {pending: {on_node: true}}}
- expect: {}
- state: {default: {counting: 2}}
- engine: {release: ["1-5"]}
- expect: {drain: ["1-5"]}
- advance: 30s
- list: {"1-1": running, "1-5": running}
- expect: {}
