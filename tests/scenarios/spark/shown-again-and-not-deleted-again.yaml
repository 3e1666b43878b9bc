scenario: a failed pod that is seen again after its delete returned is not deleted again
about: END-2, END-1, SEE-5; lifecycle suite (SPARK-54198)
config: {max_failures: 100, backoff_after: 100, stuck_after: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {}
