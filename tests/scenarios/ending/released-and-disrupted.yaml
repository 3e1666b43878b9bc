scenario: a released executor that is also disrupted gets the disruption's cause, unless the controller's delete was issued before it disappeared
about: END-1, SPOT, END-4. Both were asked to drain once.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- expect: {create: [1, 2]}
- engine: {release: [1, 2]}
- disrupt: {1: preempted, 2: preempted}
- engine: {drained: [2]}
- pods: {1: gone, 2: gone}
- expect: {drain: [1, 2], delete: [2], lose: {1: preempted, 2: released}}
