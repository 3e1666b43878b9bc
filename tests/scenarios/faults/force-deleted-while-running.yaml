scenario: pods of removed nodes get a DELETED event in phase Running, and each is reported according to its condition
about: END-1 (gone), END-4, GROW-5; fault 66 (airflow#17693)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {gone: {condition: DeletionByPodGC}}}
- expect: {lose: {1: node_lost}, create: [4]}
- pods: {2: {gone: {condition: DeletionByTaintManager, ready: false}}}
- expect: {lose: {2: node_lost}, create: [5]}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}, create: [6]}
