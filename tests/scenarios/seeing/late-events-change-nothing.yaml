scenario: an event older than the known state of its pod changes nothing, whatever its content
about: SEE-2. Order is by revision, never by arrival; fault 12 and law 4.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {revision: before 3, pods: {1: {failed: {exit_code: 1}}, 2: gone}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2}}
- pods: {revision: before 5, pods: {2: terminating}}
- expect: {}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [3]}
- pods: {revision: before 10, pods: {1: running}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 1}}
