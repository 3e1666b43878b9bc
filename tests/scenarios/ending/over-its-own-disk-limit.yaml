scenario: an executor that exceeds its own template's disk limit is a failure
about: >
  END-4, FAIL-1: its node evicts it without the condition DisruptionTarget. The next one would go the same way, so it spends the
  budget; 2 is put out for want of memory on its node, and does not
config: {max_failures: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 137, reason: Evicted, message: 'Usage of EmptyDir volume "scratch" exceeds the limit "4Mi". '}}}
- expect: {lose: {1: {app_failed: {exit_code: 137}}}, delete: [1], create: [2]}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- pods: {2: {failed: {exit_code: 137, reason: Evicted, condition: TerminationByKubelet, message: "The node was low on resource: memory. "}}}
- expect: {lose: {2: evicted}, delete: [2], create: [3]}
- pods: {2: gone, 3: running}
- engine: {registered: [3]}
- pods: {3: {failed: {exit_code: 137, reason: Evicted, message: "Pod ephemeral local storage usage exceeds the total limit of containers 4Mi. "}}}
- expect: {lose: {3: {app_failed: {exit_code: 137}}}, delete: [3], halt: failure_budget}
