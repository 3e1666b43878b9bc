scenario: an executor of an earlier incarnation and an undeclared group is released too if it appears later
about: LIVE-1, SEE-3, SHRINK-4; one of a known group is adopted and counts
config: {drain_timeout: 5m, start_timeout: never, register_timeout: never}
groups: {a: {target: 2}}
adopt: {"1-1": {running: {group: a}}}
steps:
- expect: {create: [1]}
- pods: {"1-8": {running: {group: old}}}
- expect: {drain: ["1-8"], finding: [unknown_group]}
- pods: {"1-9": {running: {group: a}}}
- expect: {}
- state: {a: {counting: 3, running: 2}}
