scenario: a foreign pod with the executor's name causes a rejection and a finding, and is never touched
about: GROW-3, FAIL-3, SEE-1
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: exists_other}}
- target: {default: 1}
- expect: {create: [1, 2, 3], lose: {1: {create_rejected: {reason: name_taken}}, 2: {create_rejected: {reason: name_taken}}}, finding: [name_taken]}
- advance: 5m
- expect: {}
- state: {default: {counting: 1}}
