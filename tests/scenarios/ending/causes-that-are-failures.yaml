scenario: each of the seven failure causes counts once, so with a budget of six the seventh halts the fleet
about: END-4, FAIL-1, END-1. Each cause in turn, with a kill in between that does not count; start_timeout counts when its delete is answered.
config: {rejection_retries: 0, max_failures: 6, backoff_after: 100, start_timeout: 1m}
groups: {default: {target: 6}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: pending}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {reason: OOMKilled}}, 4: succeeded}
- expect: {lose: {1: app_failed, 2: oom_killed, 4: start_failed}, delete: [1, 2, 4], create: [7, 8, 9]}
- engine: {failed: {3: heartbeat}}
- pods: {3: gone}
- expect: {lose: {3: {unhealthy: {reason: heartbeat}}}, delete: [3], create: [10]}
- pods: {7: running, 8: running, 9: running, 10: running}
- engine: {registered: [7, 8, 9, 10], kill: [7]}
- pods: {7: gone}
- expect: {lose: {7: killed}, delete: [7], create: [11]}
- pods: {11: running}
- list: {5: pending, 8: running, 9: running, 10: running, 11: running}
- expect: {lose: {6: vanished}, create: [12]}
- replies: {create: {times: 1, with: invalid}}
- target: {default: 7}
- advance: 1s
- expect: {lose: {13: {create_rejected: {reason: invalid}}}, create: [13, 14]}
- pods: {12: running, 14: running}
- advance: 58999ms
- expect: {}
- advance: 1ms
- expect: {delete: [5], create: [15], halt: failure_budget}
- pods: {5: gone, 15: running}
- expect: {lose: {5: start_timeout}}
- pods: {8: gone}
- expect: {lose: {8: deleted_by_other}}
- state: {default: {target: 7, counting: 6, unmet: [halted, waiting_for_registration]}}
