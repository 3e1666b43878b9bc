scenario: an executor that fails while its delete is in flight is a failure, because the observed end determines the cause
about: END-1, END-4. The first view of its end has no deletion timestamp; a later one that has changes nothing.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- replies: {delete: silence}
- target: {default: 0}
- engine: {kill: [1, 2, 3]}
- expect: {delete: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 137}}, 2: {failed: {exit_code: 1, reason: Evicted}}, 3: {failed: {reason: OOMKilled, deleting: true}}}
- expect: {lose: {1: {app_failed: {exit_code: 137}}, 2: evicted, 3: killed}}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {}
