scenario: a victim that is seen failed without a deletion timestamp is a failure, and its delete continues
about: SHRINK-1, END-1; the end is what is seen, not what was asked
config: {pending_protection: 60s, start_timeout: never, max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 2}}}
- expect: {lose: {1: {app_failed: {exit_code: 2}}}}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {}
