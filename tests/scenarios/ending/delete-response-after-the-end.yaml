scenario: a delete response that arrives after the pod was seen terminating changes nothing
about: END-1, END-2, SEE-5. The delete was unanswered till then.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- expect: {create: [1, 2]}
- replies: {delete: silence}
- engine: {kill: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: killed, 2: killed}}
- answer: {delete: {1: not_found, 2: timeout}}
- advance: 10m
- expect: {}
