scenario: without check_all_containers, only the main container determines the state of a running pod
about: SEE-1, END-1. Spark SNAP-11; whatever the sidecars did, the main container's exit decides.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {running: {sidecars: {log: {exit_code: 1}}}}}
- expect: {}
- state: {default: {counting: 3, running: 3}}
- pods: {2: {running: {main: {exit_code: 0}, sidecars: {log: {exit_code: 1}}}}}
- expect: {lose: {2: completed}, delete: [2], create: [4]}
- pods: {3: {running: {main: {exit_code: 7}, sidecars: {log: {exit_code: 0}}}}}
- expect: {lose: {3: {app_failed: {exit_code: 7}}}, delete: [3], create: [5]}
