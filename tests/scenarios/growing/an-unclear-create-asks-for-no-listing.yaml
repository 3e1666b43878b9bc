scenario: an unclear create is resolved by its retry, and triggers no listing
about: GROW-3, SEE-4; between relists the API load is the watch and the writes
config: {max_failures: 100, relist_every: 1h}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: {times: 1, with: server_error}}
- target: {default: 2}
- expect: {create: [2]}
- advance: 1s
- expect: {create: [2]}
- advance: 1m
- expect: {}
