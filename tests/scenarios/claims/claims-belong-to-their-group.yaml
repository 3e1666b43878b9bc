scenario: a free claim of another group is not reused, even if everything else matches
about: CLAIM; same group
groups:
  a: {target: 0, claims: {size: 10Gi, class: fast}}
  b: {target: 0, claims: {size: 10Gi, class: fast}}
  c: {target: 0}
steps:
- claims: {data: {group: b, size: 10Gi, class: fast}}
- target: {a: 1, c: 1}
- expect: {create: {a: [2], c: [1]}, create_claim: 1}
- target: {b: 1}
- expect: {create: {b: [3]}, reuse_claim: {3: data}}
