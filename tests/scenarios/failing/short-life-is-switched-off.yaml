scenario: replacements delayed by short_life are created at once when that setting is disabled
about: FAIL-2
config: {short_life: 1m}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- advance: 11s
- pods: {1: succeeded, 2: running}
- engine: {registered: [2]}
- advance: 11s
- pods: {2: succeeded}
- expect_within: {create: [1, 2]}
- config: {short_life: never}
- expect: {create: [3]}
