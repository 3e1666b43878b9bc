scenario: without an engine and with healthy_after 0, a running probe ends the backoff at once
about: FAIL-2, END-4. A zero time means at once.
config: {engine: none, healthy_after: 0s, max_failures: 100, backoff_after: 1, backoff_first: 10s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {2: running}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {delete: [1], lose: {1: {app_failed: {exit_code: 1}}}}
- advance: 10s
- expect: {create: [3]}
- target: {default: 4}
- pods: {3: running}
- advance: 1s
- expect: {create: [4, 5]}
