scenario: without an engine, the youngest adopted running pod is removed first, by the cluster's clock and not by id
about: SHRINK-2, LIVE-1; 1-2 and 1-3 are of one age, 1-1 is the youngest
config: {engine: none, healthy_after: 1s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- advance: 10m
- crash: {list: {"1-1": {running: {created: 1m ago}}, "1-2": {running: {created: 5m ago}}, "1-3": {running: {created: 5m ago}}}}
- expect: {}
- target: {default: 2}
- expect: {delete: ["1-1"]}
- target: {default: 1}
- expect: {delete: ["1-3"]}
- pods: {"1-1": gone, "1-3": gone}
- expect: {lose: {"1-1": shrunk, "1-3": shrunk}}
