scenario: an adopted executor registers again, and is released, drained and lost like any other
about: LIVE-1, SHRINK-2, SHRINK-3
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
adopt: {"1-1": running, "1-7": {pending: {on_node: true}}}
steps:
- engine: {registered: ["1-1"]}
- expect: {}
- target: {default: 1}
- engine: {release: ["1-1"]}
- expect: {drain: ["1-1"]}
- engine: {drained: ["1-1"]}
- pods: {"1-1": gone}
- expect: {delete: ["1-1"], lose: {"1-1": released}}
- engine: {registered: ["1-1"]}
- expect: {refuse: ["1-1"]}
