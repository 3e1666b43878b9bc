scenario: throttling, server errors and timeouts of creates are not failures, keep the id and create no duplicates
about: FAIL-3, GROW-3, GROW-4; the pod of the one whose answer was lost is met by its repeat
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: {throttled: {retry_after: 2s}}}}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {counting: 1, unmet: [throttled]}}
- replies: {create: {times: 1, with: server_error}}
- advance: 2s
- expect: {create: [1]}
- state: {default: {counting: 1, unmet: [throttled]}}
- replies: {create: {times: 1, with: lost}}
- advance: 2s
- expect: {create: [1]}
- replies: {create: ok}
- advance: 10s
- expect: {create: [1]}
- state: {default: {counting: 1, pending: 1}}
