scenario: a failed pod that is seen repeatedly is reported once and, since its delete succeeded, deleted once
about: END-1, END-2, FAIL-1; lifecycle suite, where Spark deletes it with each snapshot that shows it
config: {max_failures: 1, backoff_after: 100, stuck_after: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {revision: before 4, pods: {1: running}}
- pods: {1: {failed: {exit_code: 2, deleting: true}}, 2: running}
- engine: {registered: [2]}
- list: {1: {failed: {exit_code: 1, deleting: true}}, 2: running}
- advance: 4m
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- expect: {}
- pods: {1: gone}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1}}
