scenario: without wait, the replacement gets a new claim while the dead pod still holds the old claim
about: CLAIM; allocator suite (SPARK-35416)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2], create_claim: 1}
