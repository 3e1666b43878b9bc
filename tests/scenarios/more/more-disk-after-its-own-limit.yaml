scenario: exceeding its own disk limit gives an executor's successors more disk, up to the max, but an eviction by the node does not
about: MORE, END-4; the runtime reports the exceeded limit in the metric `cluster/disk_limit`
config: {max_failures: 100}
groups: {default: {target: 1, more_disk: {factor: 1.5, max: 8Gi}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 137, reason: Evicted, condition: TerminationByKubelet, message: "The node was low on resource: ephemeral-storage. "}}}
- expect: {lose: {1: evicted}, delete: [1], create: [2]}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- pods: {2: {failed: {exit_code: 137, reason: Evicted, message: 'Container executor exceeded its local ephemeral storage limit "4Gi". '}}}
- expect: {lose: {2: app_failed}, delete: [2], create: [3], more_disk: {3: 150}}
- pods: {2: gone, 3: running}
- engine: {registered: [3]}
- pods: {3: {failed: {exit_code: 137, reason: Evicted, message: 'Usage of EmptyDir volume "spill" exceeds the limit "6Gi". '}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [4], more_disk: {4: 225}}
- pods: {4: running}
- engine: {registered: [4], metrics: {4: {cluster/disk_limit: 8Gi}}}
- pods: {4: {failed: {exit_code: 137, reason: Evicted, message: 'Usage of EmptyDir volume "spill" exceeds the limit "8Gi". '}}}
- expect: {lose: {4: app_failed}, delete: [4], create: [5], more_disk: {5: 225}}
