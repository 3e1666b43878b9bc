scenario: a sidecar that runs out of memory does not cause oom_killed, whether or not sidecars are checked
about: END-1, SEE-1. The main container runs on; with check_all_containers the pod has failed all the same.
config: {max_failures: 100, backoff_after: 100, check_all_containers: true}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {running: {sidecars: {log: {exit_code: 137, reason: OOMKilled}}}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [3]}
- pods: {2: {running: {main: {exit_code: 137, reason: OOMKilled}, sidecars: {log: {exit_code: 0}}}}}
- expect: {lose: {2: oom_killed}, delete: [2], create: [4]}
