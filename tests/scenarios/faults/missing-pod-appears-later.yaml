scenario: a pod that appears after its executor was reported missing is a ghost, and is neither reported nor replaced again
about: END-3, SEE-3; faults 3 and 97 (SPARK-33711, nomad#16609)
config: {missing_tolerance: 30s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- engine: {registered: [1]}
- expect: {create: [1]}
- advance: 30s
- list: {started: 0s ago, pods: {}}
- expect: {lose: {1: missing}, create: [2]}
- pods: {1: running}
- expect: {delete: [1], finding: [ghost_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1}}
