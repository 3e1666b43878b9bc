scenario: a fleet that loses executors to the cloud, to their own failures and to the engine ends with the correct size and failure count
about: END-1, END-4, FAIL-1, GROW-1; faults 15, 73 and 100
config: {max_failures: 2, failure_window: 1h, backoff_after: 100, drain_timeout: 5m}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods: {1: {failed: {exit_code: 143, reason: Evicted}}, 2: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: evicted, 2: oom_killed}, delete: [1, 2], create: [5, 6]}
- pods: {1: gone, 2: gone, 5: running, 6: running}
- engine: {registered: [5, 6], kill: [3], failed: {4: heartbeat}}
- pods: {3: gone, 4: gone}
- expect: {delete: [3, 4], create: [7, 8], lose: {3: killed, 4: unhealthy}}
- pods: {7: running, 8: running}
- engine: {registered: [7, 8], release: [5]}
- engine: {drained: [5]}
- pods: {5: gone, 6: {running: {deleting: true}}}
- expect: {drain: [5, 6], delete: [5], create: [9, 10], lose: {5: released}}
- pods: {6: gone, 9: running, 10: running}
- engine: {registered: [9, 10]}
- expect: {lose: {6: deleted_by_other}}
- state: {default: {target: 4, counting: 4, running: 4, unmet: []}}
- pods: {7: {failed: {exit_code: 1}}}
- expect: {lose: {7: app_failed}, delete: [7], halt: failure_budget}
