scenario: with fallbacks_when_queued, an executor that has been queued long enough is replaced from the fallback
about: NEXT
groups: {default: {target: 1, fallbacks: [{after: 5m}], fallbacks_when_queued: true}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}}
- advance: 5m
- expect: {create: [1, 2], delete: [1], fallback: {2: 1}}
