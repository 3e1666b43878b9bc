scenario: a pod that is gone before any status arrived is reported lost and replaced, whether a watch or a listing reveals it
about: GROW-5, END-1; faults 74 and 93 (ARC#3821, ARC#3014, karpenter#3176)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- list: {3: running}
- expect: {lose: {2: vanished}, create: [4]}
- pods: {4: running}
- engine: {registered: [3, 4]}
- expect: {}
