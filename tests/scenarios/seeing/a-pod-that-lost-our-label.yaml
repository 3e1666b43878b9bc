scenario: an unfinished pod that leaves the watch without a deletion timestamp has lost the fleet label, and is deleted by name and UID
about: SEE-4, END-1, END-4. Fault 64; it ends as deleted by other, which is no failure, and is deleted once.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- expect: {}
- pods: {1: {running: {labels: {"evenkeel.dev/fleet": null}}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [3], finding: [strayed_pod]}
- pods: {2: {pending: {labels: {"evenkeel.dev/fleet": another}}}}
- expect: {lose: {2: deleted_by_other}, delete: [2], create: [4], finding: [strayed_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- advance: 4m
- list: {3: pending, 4: pending}
- expect: {}
- state: {default: {target: 2, counting: 2}}
