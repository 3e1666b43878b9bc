scenario: with keep_finished, a finished pod that is already being deleted is not labeled
about: END-2, END-1; lifecycle suite (SPARK-54198)
config: {keep_finished: true, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 143, deleting: true}}}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- pods: {1: gone}
- expect: {}
