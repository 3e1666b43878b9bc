scenario: executors of a group that the engine did not declare are treated as those of a removed group, and are a finding
about: LIVE-1, SHRINK-4; pending ones go at once, running ones are drained, finished ones are cleaned up
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never}
groups: {a: {target: 1}}
adopt: {"1-1": {running: {group: a}}, "1-2": {running: {group: old}}, "1-3": {pending: {group: old}}, "1-4": {succeeded: {group: old}}}
steps:
- expect: {lose: {"1-4": completed}, drain: ["1-2"], delete: ["1-3", "1-4"], finding: [unknown_group]}
- engine: {registered: ["1-2", "1-3"]}
- expect: {refuse: ["1-3"]}
- pods: {"1-3": gone, "1-4": gone}
- expect: {lose: {"1-3": released}}
- engine: {drained: ["1-2"]}
- pods: {"1-2": gone}
- expect: {delete: ["1-2"], lose: {"1-2": released}}
- state: {a: {counting: 1}}
