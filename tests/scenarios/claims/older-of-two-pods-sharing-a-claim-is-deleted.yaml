scenario: when two pods use one claim, the older pod is deleted even though the group is not above its target
about: CLAIM; an unclear create of the first life had made its pod, and the second gave the claim out again
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: lost}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- replies: {create: ok}
- crash: {list: {}}
- expect: {create: [1], reuse_claim: {1: data-1}}
- target: {default: 2}
- expect: {create: [2], create_claim: 1}
- crash: {list: {"1-1": running, "2-1": running}}
- expect: {delete: ["1-1"], create: [1], reuse_claim: {1: story-claim-2-1}}
