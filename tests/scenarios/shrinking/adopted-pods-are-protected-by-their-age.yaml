scenario: an adopted pod can be a victim when it is sixty seconds old by the cluster's clock, not sixty seconds after its adoption
about: SHRINK-1, LIVE-1; one is just old enough, one a millisecond too young, one ten seconds old
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 0}}
steps:
- advance: 2m
- crash: {list: {"1-1": {pending: {created: 60s ago}}, "1-2": {pending: {created: 59999ms ago}}, "1-3": {pending: {created: 10s ago}}}}
- expect: {delete: ["1-1"]}
- wake: 1ms
- advance: 1ms
- expect: {delete: ["1-2"]}
- advance: 49998ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-3"]}
- pods: {"1-1": gone, "1-2": gone, "1-3": gone}
- expect: {lose: {"1-1": shrunk, "1-2": shrunk, "1-3": shrunk}}
