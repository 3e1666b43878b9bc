scenario: the condition takes precedence over the pod's reason, then comes the container's reason, then the exit code
about: END-1. Several causes in one view; always the first of the list.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {failed: {reason: Evicted, condition: PreemptionByScheduler, main: {exit_code: 137, reason: OOMKilled}}}}
- expect: {lose: {1: preempted}, delete: [1], create: [5]}
- pods: {2: {failed: {reason: Evicted, main: {exit_code: 137, reason: OOMKilled}}}}
- expect: {lose: {2: evicted}, delete: [2], create: [6]}
- pods: {3: {running: {main: {exit_code: 137, reason: OOMKilled}}}}
- expect: {lose: {3: oom_killed}, delete: [3], create: [7]}
- pods: {4: {failed: {exit_code: 137, reason: Error}}}
- expect: {lose: {4: {app_failed: {exit_code: 137}}}, delete: [4], create: [8]}
