scenario: a pod with an executor's name and another UID means that the executor is gone, and is itself deleted and never counted
about: SEE-3, SHRINK-3, END-1. Faults 57 and 85 (deleted and made anew, merged into one event).
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod]}
- state: {default: {target: 1, counting: 1, running: 0}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: {terminating: {uid: other}}}
- pods: {1: {gone: {uid: other}}}
- expect: {}
- state: {default: {target: 1, counting: 1}}
