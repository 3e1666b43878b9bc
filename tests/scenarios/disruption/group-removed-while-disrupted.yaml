scenario: a disrupted executor of a removed group keeps draining, gets no second drain request, and keeps the reported reason as its cause
about: SPOT, SHRINK-4, END-1
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- disrupt: {1: preempted}
- expect: {drain: [1], create: [3]}
- pods: {3: pending}
- remove_group: default
- expect: {drain: [2], delete: [3]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [1, 2], lose: {1: preempted, 2: released, 3: released}}
