scenario: a larger claim of the same group and class is reused, but not a smaller claim or a claim of another class or group
about: CLAIM; allocator suite (SPARK-35416, SPARK-55496)
config: {max_failures: 100}
groups: {a: {target: 0, claims: {size: 10Gi, class: fast}}, b: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {big: {group: a, size: 50Gi, class: fast}, other: {group: b, size: 20Gi, class: fast}, slow: {group: a, size: 20Gi, class: slow}, small: {group: a, size: 5Gi, class: fast}}
- target: {a: 1}
- expect: {create: {a: [1]}, reuse_claim: {1: big}}
- target: {a: 2}
- expect: {create: {a: [2]}, create_claim: 1}
- target: {b: 1}
- expect: {create: {b: [3]}, reuse_claim: {3: other}}
