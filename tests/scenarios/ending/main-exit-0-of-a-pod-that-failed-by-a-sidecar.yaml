scenario: a main container that exits with 0 is completed, even if an unchecked sidecar failed the pod
about: END-1, SEE-1, END-4. Both containers have ended by the first view that shows it.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 0, sidecars: {log: {exit_code: 1}}}}}
- expect: {lose: {1: completed}, delete: [1], create: [2]}
