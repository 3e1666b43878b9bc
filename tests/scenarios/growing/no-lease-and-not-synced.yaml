scenario: a group reports no_lease without the lease, and not_synced from a new lease until the first listing
about: GROW-2, LIVE-1; nothing is created meanwhile
config: {max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- lease: lost
- target: {default: 3}
- expect: {}
- state: {default: {target: 3, counting: 1, unmet: [no_lease]}}
- lease: won
- state: {default: {target: 3, counting: 1, unmet: [not_synced]}}
- expect: {}
- list: {"1-1": running}
- expect: {create: ["2-1", "2-2"]}
- state: {default: {target: 3, counting: 3, unmet: [waiting_for_schedule]}}
