scenario: a target changed during a suspension takes effect when the suspension ends
about: SHRINK-4; twice suspended is suspended once
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- suspend: true
- expect: {drain: [1, 2]}
- target: {default: 5}
- suspend: true
- advance: 1m
- expect: {}
- target: {default: 1}
- expect: {}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: released}}
- suspend: false
- expect: {create: [3]}
- suspend: false
- expect: {}
