scenario: a lower target spares an adopted executor that has not registered again, because it may have a task
about: SHRINK-2, LIVE-2
adopt: {"1-1": running}
groups: {default: {target: 1, scale_down: idle}}
steps:
- target: {default: 0}
- advance: 5m
- expect: {}
