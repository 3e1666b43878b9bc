scenario: executors that fail after registering never put their group in backoff
about: FAIL-2, FAIL-1; with backoff_after 1 a single startup failure would
config: {max_failures: 100, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}, 2: running}
- engine: {registered: [2]}
- pods: {2: {failed: {reason: OOMKilled}}}
- expect: {create: [1, 2, 3, 4], lose: {1: app_failed, 2: oom_killed}, delete: [1, 2]}
- engine: {registered: [3]}
- engine: {failed: {3: heartbeat}}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [3], lose: {3: unhealthy}, create: [5]}
- engine: {failed: {4: stuck}}
- expect: {delete: [4], create: [6]}
- pods: {4: gone}
- expect: {lose: {4: unhealthy}}
- engine: {kill: [5]}
- list: {6: pending}
- expect: {delete: [5], lose: {5: killed}}
- target: {default: 3}
- state: {default: {counting: 1, unmet: [backing_off, starting]}}
