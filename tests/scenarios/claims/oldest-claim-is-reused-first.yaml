scenario: the oldest free claim is reused first, regardless of its name and even if a newer claim is closer in size
about: CLAIM; the oldest first
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {zulu: {size: 99Gi}}
- advance: 1ms
- claims: {zulu: {size: 99Gi}, alpha: {size: 10Gi}}
- advance: 1m
- claims: {zulu: {size: 99Gi}, alpha: {size: 10Gi}, aaa: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: zulu}}
- target: {default: 2}
- expect: {create: [2], reuse_claim: {2: alpha}}
- target: {default: 4}
- expect: {create: [3, 4], reuse_claim: {3: aaa}, create_claim: 1}
