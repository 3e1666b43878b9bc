scenario: any number of executors of a group that the engine did not declare are drained or deleted, and are a finding
about: LIVE-1 (unknown_group), SHRINK-4; allocator suite, W-23 (pods of unknown profiles are never pruned)
config: {drain_timeout: 5m, pending_protection: 60s, start_timeout: never, max_failures: 100}
adopt: {"1-1": {running: {group: default}}, "1-2": {running: {group: lost}}, "1-3": {pending: {group: lost}}}
groups: {default: {target: 1}}
steps:
- expect: {drain: ["1-2"], delete: ["1-3"], finding: [unknown_group]}
- engine: {registered: ["1-1"]}
- pods: {"1-3": gone}
- expect: {lose: {"1-3": released}}
- advance: 5m
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": released}}
- state: {default: {target: 1, counting: 1, running: 1}}
