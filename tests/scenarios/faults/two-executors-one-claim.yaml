scenario: a claim is not reused while its pod is unseen, is terminating or has lost its label
about: CLAIM (free when no pod that still exists and no in-flight executor holds it); fault 18 (SPARK-41388, SPARK-49385)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1}, create_claim: 1}
- answer: {create: {1: timeout, 2: ok}}
- replies: {create: ok}
- target: {default: 3}
- expect: {create: [3], create_claim: 1}
- advance: 1s
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], kill: [1]}
- expect: {delete: [1], create: [4], create_claim: 1}
- pods: {1: terminating}
- target: {default: 4}
- expect: {create: [5], create_claim: 1}
