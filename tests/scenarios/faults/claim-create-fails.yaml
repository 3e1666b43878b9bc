scenario: a failed claim create is retried, and the claim is counted once
about: CLAIM (wait), GROW-4; fault 19 (SPARK-41410)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}}
steps:
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 1}
- advance: 10s
- expect_within: {create: [1], create_claim: 1, lose: {}}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1}}
