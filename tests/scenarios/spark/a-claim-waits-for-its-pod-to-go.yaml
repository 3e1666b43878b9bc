scenario: with wait, the replacement of a dead executor waits until the dead pod releases its claim
about: CLAIM (wait), END-2; allocator suite (SPARK-41410), PVC of a pod that still exists is not free
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- state: {default: {counting: 0, unmet: [waiting_for_claim]}}
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- expect: {}
- pods: {1: gone}
- expect: {create: [2], reuse_claim: {2: data-1}}
