scenario: once the controller has issued a delete, a pod that disappears gets that delete's cause even if the delete was refused
about: END-1, END-2. Fault 26; whoever deleted it in the end, we had asked before.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: forbidden}
- target: {default: 0}
- engine: {kill: [1]}
- expect: {delete: [1], finding: [refused]}
- pods: {1: terminating}
- advance: 10s
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: killed}}
