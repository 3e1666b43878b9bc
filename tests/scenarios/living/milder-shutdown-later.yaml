scenario: a shutdown with drain does not soften an earlier shutdown with delete
about: LIVE-4; deletes that are decided go on, also those that have to be repeated
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: {times: 2, with: server_error}}
- shutdown: delete
- expect: {delete: [1, 2]}
- shutdown: drain
- expect: {}
- advance: 1m
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
