scenario: a pod that fails before it ever ran is reported lost, deleted and replaced without waiting
about: END-1 (start_failed), END-2, GROW-1; fault 56 (arroyo#646)
config: {start_timeout: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: {pending: {on_node: false}}}
- pods: {1: {failed: {reason: PodFeatureUnsupported, message: "Pod requires node features that are not available"}}}
- expect: {lose: {1: {start_failed: {reason: PodFeatureUnsupported}}}, delete: [1], create: [3]}
- pods: {1: gone, 2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], create: [4]}
