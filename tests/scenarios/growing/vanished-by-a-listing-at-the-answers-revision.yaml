scenario: a listing started before a create's response proves that the pod is gone if its revision is at least that of the response
about: GROW-5; one that is older by revision and by its start says nothing
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- target: {default: 1}
- expect: {create: [1]}
- advance: 1s
- target: {default: 2}
- list: {started: 1s ago, revision: before 4, pods: {}}
- expect: {lose: {1: vanished}, create: [2, 3]}
- state: {default: {counting: 2, unmet: [waiting_for_schedule]}}
