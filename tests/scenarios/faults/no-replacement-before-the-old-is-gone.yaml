scenario: with replace after_termination the old and new executors never overlap, and otherwise the replacement is created at once
about: GROW-1 (replace), SHRINK-1; fault 89 (KEP-3939, KEP-3973)
config: {max_failures: 100, backoff_after: 100}
groups: {slow: {target: 2, replace: after_termination}, swift: {target: 1}}
steps:
- expect: {create: {slow: [1, 2], swift: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], kill: [1, 3]}
- expect: {delete: [1, 3], create: {swift: [4]}}
- state: {slow: {target: 2, counting: 1, unmet: [waiting_for_termination]}}
- pods: {1: {terminating: {grace: 60s}}, 3: terminating}
- advance: 40s
- expect: {}
- pods: {1: {failed: {exit_code: 143, deleting: true}}, 3: gone}
- expect: {lose: {1: killed, 3: killed}, create: {slow: [5]}}
