scenario: an executor of an earlier incarnation that appears during a shutdown is deleted too
about: LIVE-4, SEE-3, LIVE-1; it runs and would be drained, but for delete
config: {register_timeout: never}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- expect: {}
- shutdown: delete
- expect: {delete: ["1-1"]}
- pods: {"1-2": running}
- expect: {delete: ["1-2"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {lose: {"1-1": killed, "1-2": killed}}
