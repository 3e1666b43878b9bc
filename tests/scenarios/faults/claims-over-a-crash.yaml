scenario: after a crash, live executors keep their claims, and the claim of an executor that died in the meantime is reused
about: CLAIM, LIVE-1, LIVE-2; faults 18 and 65
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}, data-2: {group: default, size: 10Gi, class: fast}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1, 2: data-2}}
- pods: {1: running, 2: running}
- crash: {list: {"1-1": running}}
- expect: {create: [1], reuse_claim: {1: data-2}}
- pods: {1: running}
- engine: {registered: ["1-1", 1]}
- target: {default: 3}
- expect: {create: [2], create_claim: 1}
