scenario: a restarted controller counts running and pending pods but not ending pods, and creates only the shortfall
about: LIVE-1, GROW-1, SHRINK-1; faults 43 and 53 (FLINK-16439, Sail)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 5}}
steps:
- pods: {1: running, 2: running, 3: pending, 4: pending, 5: pending}
- advance: 20s
- expect: {create: [1, 2, 3, 4, 5]}
- crash: {list: {"1-1": running, "1-2": {running: {deleting: true}}, "1-3": {pending: {created: 0s ago}}, "1-4": {pending: {on_node: false, created: 10s ago}}}}
- expect: {create: [1, 2]}
- state: {default: {target: 5, counting: 5, running: 1, pending: 2}}
- target: {default: 2}
- advance: 50s
- expect: {delete: ["1-4"]}
- advance: 10s
- expect: {delete: [1, 2]}
