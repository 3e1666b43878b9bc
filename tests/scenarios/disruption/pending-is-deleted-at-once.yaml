scenario: a disrupted pending executor is deleted and replaced at once regardless of its age, and is refused if it registers
about: SPOT, SHRINK-3, END-1, END-4; protection is for victims, and this is no startup failure
config: {max_failures: 0, backoff_after: 1, pending_protection: 60s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: {pending: {on_node: false}}}
- disrupt: {1: preempted, 2: node_lost}
- expect: {delete: [1, 2], create: [3, 4]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: terminating, 2: gone}
- expect: {lose: {2: node_lost}}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
- state: {default: {target: 2, counting: 2, unmet: [waiting_for_schedule]}}
