scenario: a refusal after an unclear attempt is disregarded once the pod appears, even for the cause of its end
about: GROW-3, END-1
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- replies: {create: {times: 1, with: forbidden}}
- advance: 1s
- pods: {1: running}
- list: {1: running}
- expect: {create: [1], finding: [refused]}
- state: {default: {counting: 1, running: 1}}
- pods: {1: terminating}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
