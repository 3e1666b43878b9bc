scenario: a claim assigned to a pod that has not been seen yet is not offered to another executor
about: CLAIM (held by an in-flight executor); allocator suite (SPARK-41388, SPARK-49385), where an age limit had to guess it; fault 18
config: {max_failures: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1}, create_claim: 1}
- advance: 20m
- target: {default: 3}
- expect: {create: [3], create_claim: 1}
