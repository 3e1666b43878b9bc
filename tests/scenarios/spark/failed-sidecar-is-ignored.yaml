scenario: without check_all_containers, only the exit of the main container finishes a pod
about: SEE-1; snapshot suite (SPARK-30821), the column without checkAllContainers
config: {check_all_containers: false, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {running: {sidecars: {proxy: {exit_code: 1}}}}, 2: {running: {sidecars: {proxy: {exit_code: 0}}}}}
- expect: {}
- state: {default: {counting: 3, running: 3}}
- pods: {3: {running: {main: {exit_code: 0}, sidecars: {proxy: {exit_code: 1}}}}}
- expect: {lose: {3: completed}, delete: [3], create: [4]}
