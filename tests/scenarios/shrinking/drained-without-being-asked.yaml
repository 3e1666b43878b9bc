scenario: an executor that the engine reports drained without a drain request keeps running
about: SHRINK-2; only a drain that was asked for ends in a delete
config: {register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], drained: [1, 2]}
- target: {default: 1}
- engine: {drained: [1]}
- advance: 10m
- expect: {}
- state: {default: {counting: 2, running: 2, unmet: [excess]}}
