scenario: the first template is retried with one executor at a time, and used again once such an executor starts successfully
about: NEXT, FAIL-2; what runs on the fallback goes on running
config: {max_failures: 100}
groups: {default: {target: 2, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone, 3: running, 4: running}
- engine: {registered: [3, 4]}
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- advance: 29999ms
- pods: {3: {failed: {exit_code: 1}}}
- expect_within: {create: [5], fallback: {5: 1}}
- pods: {5: running}
- engine: {registered: [5]}
- advance: 1ms
- pods: {4: {failed: {exit_code: 1}}, 5: {failed: {exit_code: 1}}}
- expect_within: {create: [6, 7], fallback: {7: 1}}
- pods: {4: gone, 5: gone, 6: {pending: {on_node: false}}, 7: running}
- engine: {registered: [7]}
- expect: {}
- advance: 1m
- expect: {delete: [6], create: [8], fallback: {8: 1}}
- pods: {6: gone, 8: running}
- engine: {registered: [8]}
- expect: {lose: {6: released}}
- advance: 1m
- pods: {8: {failed: {exit_code: 1}}}
- expect_within: {create: [9], fallback: {}}
- pods: {9: running}
- engine: {registered: [9]}
- pods: {7: {failed: {exit_code: 1}}}
- expect_within: {create: [10], fallback: {}}
