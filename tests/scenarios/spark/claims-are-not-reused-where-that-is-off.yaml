scenario: with reuse disabled, a free claim is ignored and a new claim is created
about: CLAIM (reuse); allocator suite (SPARK-35416)
config: {max_failures: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, reuse: false}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- target: {default: 1}
- expect: {create: [1], create_claim: 1}
