scenario: a foreign claim that has taken a claim's name is left alone, and the next name is used
about: CLAIM, GROW-3; fault 20 (SPARK-39006), where the name was always the same and each try met it again
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi, class: fast, wait: true}}}
steps:
- replies: {claim: {times: 2, with: exists_other}}
- target: {default: 1}
- advance: 10s
- expect: {create: [1], create_claim: 3}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1}}
