scenario: each reacquisition of the lease starts the next incarnation, and the executors of all earlier incarnations are kept
about: LIVE-1; registrations known to this controller hold
config: {start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: ["1-1"]}
- pods: {1: running}
- engine: {registered: ["1-1"]}
- lease: lost
- lease: won
- list: {"1-1": running}
- target: {default: 2}
- expect: {create: ["2-1"]}
- lease: lost
- lease: won
- list: {"1-1": running, "2-1": pending}
- target: {default: 3}
- expect: {create: ["3-1"]}
- pods: {"2-1": running}
- target: {default: 1}
- engine: {release: ["1-1", "2-1"]}
- expect: {drain: ["1-1", "2-1"], create: []}
