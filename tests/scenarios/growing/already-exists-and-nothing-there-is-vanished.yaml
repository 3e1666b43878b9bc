scenario: if the GET after AlreadyExists finds nothing, the executor has vanished, which is a failure, and its replacement gets the next id
about: GROW-3, FAIL-1, FAIL-2; two of them put the group in backoff
config: {max_failures: 100, backoff_after: 2}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: not_found}}
- target: {default: 1}
- expect: {create: [1, 2], lose: {1: vanished}}
- state: {default: {counting: 1, unmet: [waiting_for_schedule]}}
- pods: {2: {failed: {exit_code: 1}}}
- pods: {2: gone}
- expect: {lose: {2: app_failed}, delete: [2]}
- state: {default: {counting: 0, unmet: [backing_off]}}
