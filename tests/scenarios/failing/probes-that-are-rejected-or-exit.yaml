scenario: a probe has failed if its create is rejected or it exits with 0 before registering
about: FAIL-2, FAIL-3, GROW-3
config: {rejection_retries: 0, max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 3, with: invalid}}
- target: {default: 1}
- advance: 1s
- expect: {create: [1, 2], lose: {1: create_rejected, 2: create_rejected}}
- advance: 30s
- expect: {create: [3], lose: {3: create_rejected}}
- advance: 1s
- wake: 59s
- advance: 59s
- pods: {4: succeeded}
- expect: {create: [4], lose: {4: {start_failed: {reason: exited}}}, delete: [4]}
- wake: 2m
