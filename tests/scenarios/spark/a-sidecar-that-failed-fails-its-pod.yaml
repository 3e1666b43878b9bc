scenario: with check_all_containers, a sidecar with a nonzero exit code fails a running pod, and a sidecar that succeeded does not
about: SEE-1, END-2, FAIL-1; snapshot suite (SPARK-30821), the column with checkAllContainers
config: {check_all_containers: true, max_failures: 1, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {2: {running: {sidecars: {proxy: {exit_code: 0}, logs: {exit_code: 0}}}}}
- expect: {}
- pods: {1: {running: {sidecars: {proxy: {exit_code: 0}, logs: {exit_code: 3}}}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [4]}
- pods: {3: {running: {main: {exit_code: 5}, sidecars: {proxy: {exit_code: 0}}}}}
- expect: {lose: {3: {app_failed: {exit_code: 5}}}, delete: [3], halt: failure_budget}
