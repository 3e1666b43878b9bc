scenario: with check_all_containers, a pod in its grace period is terminating while its main container runs, regardless of its sidecars
about: SEE-1, END-1. Sidecars get SIGTERM too, and often end first.
config: {max_failures: 100, backoff_after: 100, check_all_containers: true}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [3]}
- pods: {1: {terminating: {sidecars: {log: {exit_code: 143}}}}}
- expect: {}
- pods: {2: {terminating: {sidecars: {log: {exit_code: 143}}}}}
- expect: {drain: [2], create: [4]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: deleted_by_other}}
