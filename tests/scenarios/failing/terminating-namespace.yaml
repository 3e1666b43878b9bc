scenario: a terminating namespace holds the group as a full quota does, and is not a failure
about: FAIL-3; namespace_gone, id kept
config: {max_failures: 0, backoff_after: 1}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 2, with: terminating}}
- target: {a: 2}
- expect: {create: {a: [1, 2]}}
- state: {a: {target: 2, counting: 2, unmet: [namespace_gone]}}
- target: {b: 1}
- expect: {create: {b: [3]}}
- wake: 10s
- replies: {create: {times: 1, with: terminating}}
- advance: 10s
- expect: {create: {a: [1]}}
- wake: 20s
- advance: 20s
- expect: {create: {a: [1, 2]}}
- state: {a: {counting: 2, unmet: [waiting_for_schedule]}}
