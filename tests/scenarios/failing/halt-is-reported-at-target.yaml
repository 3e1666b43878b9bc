scenario: a halted fleet reports the halt even while no executor is missing
about: FAIL-1
config: {rejection_retries: 0, max_failures: 0}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1"]}
- replies: {create: invalid}
- target: {default: 2}
- expect_within: {halt: failure_budget}
- target: {default: 1}
- state: {default: {counting: 1, unmet: [halted]}}
- engine: {resume: true}
- state: {default: {unmet: []}}
