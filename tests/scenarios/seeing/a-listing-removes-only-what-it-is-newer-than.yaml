scenario: a listing removes the pods that it lacks, except those seen or created after it
about: SEE-2, GROW-5. Three pods are lacking from one listing; only the one last seen before it is gone.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {2: running}
- target: {default: 3}
- expect: {create: [3]}
- advance: 1s
- list: {revision: before 4, started: 1s ago, pods: {}}
- expect: {lose: {1: deleted_by_other}, create: [4]}
- state: {default: {target: 3, counting: 3, running: 1}}
