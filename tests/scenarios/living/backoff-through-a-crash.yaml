scenario: a group's backoff survives a crash, and its probe is due at the same time as before
about: LIVE-2, FAIL-2; entered at 0, so due at 30 s, of which 20 s pass before the crash
config: {max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [3]}
- pods: {3: {failed: {exit_code: 1}}, 1: gone, 2: gone}
- expect: {lose: {3: app_failed}, delete: [3]}
- pods: {3: gone}
- advance: 20s
- target: {default: 2}
- crash: {list: {}}
- expect: {}
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: ["2-1"]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- target: {default: 2}
- crash: {list: {}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {create: ["3-1"]}
