scenario: while all claims are bound and nothing changes, the controller sends no requests
about: CLAIM (wait); fault 21 (SPARK-41410)
config: {max_failures: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- wake: never
- advance: 24h
- expect: {}
- engine: {kill: [1]}
- expect: {delete: [1]}
- advance: 20s
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: killed}, create: [2], reuse_claim: {2: data-1}}
