scenario: an executor that ends while draining gets the observed cause
about: SHRINK-2, END-1; 1 exits 0, 2 fails, 3 is deleted by somebody else, 4 is killed by the engine
config: {drain_timeout: 5m, max_failures: 10}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- target: {default: 0}
- engine: {release: [1, 2, 3, 4]}
- expect: {drain: [1, 2, 3, 4]}
- pods: {1: succeeded, 2: {failed: {exit_code: 9}}, 3: gone}
- engine: {kill: [4]}
- expect: {delete: [1, 2, 4], lose: {1: released, 2: {app_failed: {exit_code: 9}}, 3: deleted_by_other}}
- pods: {1: gone, 2: gone, 4: gone}
- expect: {lose: {4: killed}}
- advance: 10m
- expect: {}
