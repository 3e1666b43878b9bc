scenario: a ghost that only the response to its create has shown is not deleted before it is seen
about: SERVICE, SEE-3; it may have started by the time that the delete arrives
groups: {default: {target: 0, self_reporting: true}}
service: {}
steps:
- replies: {create: {times: 1, with: silence}}
- target: {default: 1}
- pods: {1: {pending: {uid: other}}}
- expect: {create: [1]}
- answer: {create: {1: ok}}
- expect: {lose: {1: deleted_by_other}, create: [2], finding: [ghost_pod]}
- pods: {1: running}
- expect: {drain: [1]}
