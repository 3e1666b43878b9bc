scenario: if the old executor dies before its replacement has started, the replacement takes over and no other is created
about: ROLL, END-1, GROW-2
config: {max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: pending, 1: {failed: {exit_code: 7}}}
- expect: {lose: {1: {app_failed: {exit_code: 7}}}, delete: [1]}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2, unmet: []}}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {create: [4]}
