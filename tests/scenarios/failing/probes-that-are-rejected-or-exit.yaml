scenario: a probe has failed if its create is rejected or it exits with 0 before registering
about: FAIL-2, FAIL-3, GROW-3
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 3, with: invalid}}
- target: {default: 1}
- expect: {create: [1, 2], lose: {1: create_rejected, 2: create_rejected}}
- advance: 30s
- expect: {create: [3], lose: {3: create_rejected}}
- wake: 1m
- advance: 1m
- pods: {4: succeeded}
- expect: {create: [4], lose: {4: {start_failed: {reason: exited}}}, delete: [4]}
- wake: 2m
