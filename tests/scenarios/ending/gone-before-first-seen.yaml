scenario: a pod that the watch shows only as deleted is deleted_by_other, and an unseen pod that is missing from a listing has vanished
about: END-1, GROW-5, END-4. Faults 66 and 93; only the second is a failure.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- list: {3: pending}
- expect: {lose: {2: vanished}, create: [4]}
- pods: {3: {gone: {condition: DeletionByPodGC}}}
- expect: {lose: {3: node_lost}, create: [5]}
