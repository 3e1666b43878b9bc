scenario: if a listed pod has a higher incarnation than the lease, the new incarnation is one more than the pod's
about: LIVE-1; the lease says 2, the pods say 5
config: {start_timeout: never}
groups: {default: {target: 3}}
steps:
- expect: {create: ["1-1", "1-2", "1-3"]}
- pods: {1: running, 2: running, 3: running}
- crash: {list: {"1-1": running, "5-9": running}}
- expect: {create: ["6-1"]}
- crash: {list: {"1-1": running, "5-9": running, "6-1": pending}}
- expect: {}
- target: {default: 4}
- expect: {create: ["7-1"]}
