scenario: a pod that appears after its executor was reported missing is a ghost, and is not reported lost again
about: END-3, SEE-3, GROW-3. Its create is unclear, its registration settles that; it is replaced when it is missing.
config: {missing_tolerance: 20s, max_failures: 0, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- engine: {registered: [1]}
- advance: 20s
- expect: {create: [1]}
- list: {}
- expect: {lose: {1: missing}, create: [2]}
- pods: {1: running}
- expect: {delete: [1], finding: [ghost_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- state: {default: {target: 1, counting: 1}}
