scenario: a registration before the first listing is kept, and applies when the listing shows the executor
about: LIVE-1, SHRINK-3, GROW-6; without it the register_timeout would end it, and a release would not drain a pending one
config: {register_timeout: 1m, start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 2}}
adopt: {"1-1": running}
steps:
- expect: {create: [1]}
- engine: {registered: ["1-1"]}
- lease: lost
- engine: {registered: ["1-2"]}
- lease: won
- engine: {registered: ["1-3"]}
- list: {"1-1": running, "1-2": running, "1-3": {pending: {on_node: true}}, "2-1": {pending: {on_node: true}}}
- expect: {}
- state: {default: {counting: 4, running: 2}}
- target: {default: 1}
- engine: {release: ["1-3"]}
- expect: {drain: ["1-3"]}
- advance: 1m
- expect_within: {delete: ["2-1"]}
- state: {default: {counting: 2, running: 2}}
