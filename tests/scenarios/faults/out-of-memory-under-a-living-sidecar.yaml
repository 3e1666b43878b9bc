scenario: an OOM-killed main container is reported as oom_killed, although the sidecar keeps the pod running
about: SEE-1, END-1 (oom_killed); faults 23 and 24 (SPARK-28887, SPARK-25730)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {running: {main: {exit_code: 137, reason: OOMKilled}}}}
- pods: {1: gone}
- expect: {lose: {1: oom_killed}, delete: [1], create: [3]}
- pods: {2: {running: {main: {exit_code: 137, reason: Error}}}}
- expect: {lose: {2: {app_failed: {exit_code: 137}}}, delete: [2], create: [4]}
