scenario: a forbidden or invalid create ends the executor with that reason, and each new attempt uses the next id
about: FAIL-3, GROW-3, END-1; refused is a finding until a create is done, and again when it comes back
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: forbidden}}
- target: {default: 1}
- advance: 2s
- expect: {create: [1, 2, 3], lose: {1: {create_rejected: {reason: forbidden}}, 2: {create_rejected: {reason: forbidden}}}, finding: [refused]}
- replies: {create: {times: 1, with: invalid}}
- target: {default: 2}
- advance: 1s
- expect: {create: [4, 5], lose: {4: {create_rejected: {reason: invalid}}}}
- replies: {create: {times: 1, with: forbidden}}
- target: {default: 3}
- advance: 1s
- expect: {create: [6, 7], lose: {6: create_rejected}, finding: [refused]}
- state: {default: {target: 3, counting: 3, unmet: [waiting_for_schedule]}}
