scenario: app_failed, oom_killed, start_timeout, start_failed, create_rejected, vanished and unhealthy are seven failures
about: FAIL-1, GROW-5, GROW-6, END-1; six are allowed, the seventh halts
config: {rejection_retries: 0, max_failures: 6, backoff_after: 100, register_timeout: 1m}
groups: {default: {target: 6}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: pending}
- engine: {registered: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 3}}, 2: {failed: {reason: OOMKilled}}}
- engine: {failed: {3: heartbeat}}
- pods: {3: gone, 5: {failed: {reason: SysctlForbidden}}}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], delete: [1, 2, 3, 5], lose: {1: {app_failed: {exit_code: 3}}, 2: oom_killed, 3: {unhealthy: {reason: heartbeat}}, 5: start_failed}}
- list: {4: running, 6: running, 7: running, 8: running, 9: running}
- engine: {registered: [6, 7, 8, 9]}
- expect: {lose: {10: vanished}, create: [11]}
- pods: {11: running}
- engine: {registered: [11]}
- advance: 1m
- pods: {4: gone}
- expect: {delete: [4], create: [12], lose: {4: start_timeout}}
- replies: {create: {times: 1, with: invalid}}
- target: {default: 7}
- expect: {create: [13], lose: {13: create_rejected}, halt: failure_budget}
- state: {default: {target: 7, counting: 6, unmet: [halted, waiting_for_schedule]}}
