scenario: with replace after_termination, a rollout still creates the replacement before removing the old executor, whose slot blocks only other creates
about: ROLL, GROW-1; replace after_termination
config: {max_failures: 100}
groups: {default: {target: 2, replace: after_termination, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2, unmet: []}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2]}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_termination]}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}, create: [4]}
