scenario: pods created long before the scenario starts have the age that the cluster reports
about: LIVE-1, SHRINK-1; two are victims, one is protected for one second more
config: {pending_protection: 60s, start_timeout: 10m, max_failures: 10, backoff_after: 100, stuck_after: 1h}
groups: {default: {target: 1}}
adopt: {"1-1": {pending: {created: 10m ago}}, "1-2": {pending: {created: 60s ago}}, "1-3": {pending: {created: 59s ago}}}
steps:
- expect: {delete: ["1-1", "1-2"]}
- wake: 10m
- target: {default: 0}
- wake: 1s
- advance: 1s
- expect: {delete: ["1-3"]}
