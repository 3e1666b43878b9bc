scenario: the unclear create of a disrupted executor is not retried but deleted by name, and the pod turns out not to exist
about: SPOT, GROW-3, END-4
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}, delete: not_found}
- target: {default: 1}
- expect: {create: [1]}
- disrupt: {1: preempted}
- expect: {create: [2], delete: [1]}
- advance: 1h
- expect_within: {create: [], lose: {}}
