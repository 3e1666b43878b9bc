scenario: a create that times out is retried, and the retry reveals that a foreign pod has the name
about: GROW-3 (AlreadyExists), SEE-5; fault 87 (kubernetes#89471), where the conflict was reported as a time-out for ever
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- replies: {create: {times: 1, with: exists_other}}
- expect: {create: [1]}
- advance: 10s
- expect: {create: [1, 2], lose: {1: {create_rejected: {reason: name_taken}}}, finding: [name_taken]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1}}
