scenario: an executor whose create is rejected is reported lost at once, and there is nothing to delete
about: END-1, END-4, FAIL-3. By a policy, then as invalid; a third failure would be one too many.
config: {rejection_retries: 0, max_failures: 2, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: forbidden}}
- target: {default: 1}
- advance: 1s
- expect: {create: [1, 2], lose: {1: {create_rejected: {reason: forbidden}}}, finding: [refused]}
- replies: {create: {times: 1, with: invalid}}
- target: {default: 2}
- advance: 1s
- expect: {create: [3, 4], lose: {3: {create_rejected: {reason: invalid}}}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {2: running, 4: running}
- advance: 1m
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2}}
