scenario: with no free node, pending pods never exceed the cap, and each pod that starts running allows one more
about: GROW-2; fault 10 (SPARK-36052, SPARK-53324)
config: {max_pending: 3, start_timeout: never, max_failures: 100}
groups: {default: {target: 100}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- advance: 1h
- expect: {}
- state: {default: {target: 100, counting: 3, pending: 3, unmet: [fleet_pending_cap, waiting_for_schedule]}}
- pods: {2: {pending: {on_node: true}}}
- expect: {}
- pods: {2: running}
- expect: {create: [4]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [5]}
