scenario: a free claim of the same class and sufficient size is reused, and a claim in use is not
about: CLAIM. Spark A17 and A23 (SPARK-35416, SPARK-55496), P10.
config: {max_failures: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {data-1: {group: default, size: 20Gi, class: fast}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- claims: {data-1: {group: default, size: 20Gi, class: fast, held_by: 1}}
- target: {default: 2}
- expect: {create: [2], create_claim: 1}
