scenario: a group pauses for a second after every 100 taken names
about: GROW-3
config: {max_failures: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 100, with: exists_other}}
- target: {default: 1}
- expect_within: {delete: []}
- state: {default: {counting: 0, reasons: [create_rejected]}}
- advance: 1s
- expect: {create: [101]}
