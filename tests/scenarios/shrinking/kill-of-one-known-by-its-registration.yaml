scenario: a kill of a registered executor whose pod has not been seen takes effect when the pod appears
about: SHRINK-2, LIVE-1, SHRINK-3
config: {start_timeout: never}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-5"]}
- engine: {kill: ["1-5"]}
- advance: 1s
- pods: {"1-5": running}
- expect_within: {delete: ["1-5"]}
- state: {default: {counting: 1}}
