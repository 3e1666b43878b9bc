scenario: an adopted unscheduled pod keeps waiting, and a scheduled pod gets start_timeout from its adoption
about: LIVE-1, GROW-6; how long they were pending before does not matter
config: {start_timeout: 10m, max_failures: 10, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: {pending: {on_node: false}}}
- advance: 9m
- expect: {}
- crash: {list: {"1-1": {pending: {created: 9m ago}}, "1-2": {pending: {on_node: false, created: 9m ago}}}}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"], create: [1]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": start_timeout}}
