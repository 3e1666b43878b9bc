scenario: when another pod appears under the name of a killed or disrupted executor, the executor keeps that cause
about: SEE-3, END-1. Deleted by other is only what is left when nothing better is known.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [4]}
- pods: {2: {terminating: {condition: PreemptionByScheduler}}}
- expect: {drain: [2], create: [5]}
- pods: {1: {running: {uid: other}}, 2: {running: {uid: other}}, 3: {pending: {uid: other}}}
- expect: {lose: {1: killed, 2: preempted, 3: deleted_by_other}, delete: [1, 2, 3], create: [6], finding: [ghost_pod]}
