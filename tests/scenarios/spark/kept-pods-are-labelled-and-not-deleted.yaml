scenario: with keep_finished, failed and succeeded pods are labeled once and never deleted, and a deleted pod is not labeled
about: END-2 (keep_finished), SEE-1; lifecycle suite (keep executor pods)
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}, 2: succeeded, 3: gone}
- expect: {lose: {1: app_failed, 2: completed, 3: deleted_by_other}, label: [1, 2], create: [4, 5, 6]}
- pods: {4: running, 5: running, 6: running}
- engine: {registered: [4, 5, 6]}
- expect: {}
- list: {4: running, 5: running, 6: running}
- advance: 10m
- expect: {}
