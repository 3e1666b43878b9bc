scenario: a late event from before the delete shows that the pod had already ended, and that determines the cause
about: END-1, SEE-2, SEE-5. The delete was answered done at a later revision, so it is not asked for again.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {9: running}
- target: {default: 0}
- engine: {kill: [1]}
- expect_within: {create: [1], delete: [1]}
- pods: {revision: before 4, pods: {1: {failed: {exit_code: 4}}}}
- expect: {lose: {1: {app_failed: {exit_code: 4}}}}
- pods: {1: {failed: {exit_code: 4, deleting: true}}}
- pods: {1: gone}
- expect: {}
