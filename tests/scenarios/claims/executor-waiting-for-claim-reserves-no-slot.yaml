scenario: the only free slot goes to the group that can use it, while the other group waits for a claim that a dead pod still holds
about: GROW-2, CLAIM
config: {max_in_flight: 1, max_failures: 100, backoff_after: 100}
groups: {a: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}, b: {target: 0}}
steps:
- claims: {data-1: {group: a, size: 10Gi, class: fast}}
- target: {a: 1}
- expect: {create: {a: [1]}, reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- target: {b: 2}
- expect: {create: {b: [2, 3]}}
- state: {a: {counting: 0, unmet: [waiting_for_claim]}}
- pods: {1: gone}
- expect: {create: {a: [4]}, reuse_claim: {4: data-1}}
