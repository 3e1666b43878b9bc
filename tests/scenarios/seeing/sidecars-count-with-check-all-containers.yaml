scenario: with check_all_containers, a sidecar that exited unsuccessfully makes the pod failed
about: SEE-1, END-2. Spark SNAP-7 and SNAP-11 (SPARK-30821). A sidecar that ended with 0 changes nothing.
config: {check_all_containers: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {running: {sidecars: {log: {exit_code: 0}}}}}
- expect: {}
- state: {default: {counting: 3, running: 3}}
- pods: {2: {running: {sidecars: {log: {exit_code: 0}, proxy: {exit_code: 1}}}}}
- expect: {lose: {2: app_failed}, delete: [2], create: [4]}
- pods: {3: {running: {main: {exit_code: 0}, sidecars: {log: {exit_code: 0}}}}}
- expect: {lose: {3: completed}, delete: [3], create: [5]}
