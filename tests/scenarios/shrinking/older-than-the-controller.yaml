scenario: a pod of an earlier incarnation that appears late and is older than this controller is a victim according to its own age
about: SHRINK-1, LIVE-1, SEE-3
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 0}}
adopt: {}
steps:
- advance: 30s
- pods: {"1-1": {pending: {created: 60s ago}}}
- expect: {delete: ["1-1"]}
