scenario: when two executors are rolled at once, one old executor is removed for each replacement that has started successfully
about: ROLL; at_once, and a replacement that fails beside one that does not
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2, roll: {every: 1h, at_once: 2, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3, 4]}
- pods: {3: running, 4: {failed: {exit_code: 1}}}
- expect: {lose: {4: app_failed}, delete: [4], create: [5]}
- pods: {4: gone}
- engine: {registered: [3]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 3}}
- pods: {5: running}
- engine: {registered: [5]}
- expect: {drain: [2]}
- state: {default: {target: 2, counting: 2, unmet: []}}
