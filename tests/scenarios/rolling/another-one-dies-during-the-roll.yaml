scenario: when another executor dies during a rollout, both it and the old executor get a replacement
about: ROLL, GROW-2
config: {max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {2: {failed: {exit_code: 7}}}
- expect: {lose: {2: app_failed}, delete: [2], create: [4]}
- pods: {2: gone, 3: running, 4: running}
- engine: {registered: [3, 4]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2, unmet: []}}
