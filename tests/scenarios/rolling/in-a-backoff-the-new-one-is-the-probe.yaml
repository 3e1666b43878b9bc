scenario: a full group that is still in backoff rolls with a probe, and the old executor is removed only when the probe has started successfully
about: ROLL, FAIL-2; a full group would have no other probe, and be in backoff for ever
config: {max_failures: 100, backoff_after: 2, backoff_first: 2h, backoff_max: 2h}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 4}
- expect: {create: [3, 4]}
- pods: {3: {failed: {exit_code: 1}}, 4: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed, 4: app_failed}, delete: [3, 4], create: [5]}
- pods: {3: gone, 4: gone, 5: {failed: {exit_code: 1}}}
- expect: {lose: {5: app_failed}, delete: [5]}
- pods: {5: gone}
- target: {default: 2}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2, unmet: [backing_off]}}
- advance: 1h
- expect: {create: [6]}
- pods: {6: {failed: {exit_code: 1}}}
- expect: {lose: {6: app_failed}, delete: [6]}
- pods: {6: gone}
- advance: 2h
- expect: {create: [7]}
- pods: {7: running}
- engine: {registered: [7]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2, unmet: []}}
