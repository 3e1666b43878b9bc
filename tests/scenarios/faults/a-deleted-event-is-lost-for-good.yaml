scenario: the next relist finds an executor gone whose DELETED event was lost, and no delete is sent for it
about: SEE-4 (relist_every), GROW-5; faults 36, 82 and 84 (kuberay#3738, kubernetes#76624)
config: {relist_every: 5m, watch_silence: 24h, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {release: [2]}
- engine: {drained: [2]}
- expect: {drain: [2], delete: [2]}
- pods: {2: {terminating: {grace: 300s}}}
- advance: 5m
- expect: {list: 1}
- list: {1: running}
- expect_within: {lose: {2: released}, delete: [], create: []}
