scenario: a worker gets no task until its pod is seen running, because a delete of the pending pod may be in flight
about: WORK, SHRINK-1
groups: {default: {target: 1, self_reporting: true}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- work: {1: {state: busy, reply: wait}}
- state: {default: {ready: 0}}
- pods: {1: running}
- work: {1: {state: busy, reply: continue}}
