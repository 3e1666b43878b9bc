scenario: a failed replacement is recreated, and the old executor is not drained until a replacement has started successfully
about: ROLL, FAIL-2, END-1; its failure is a startup failure like any other
config: {max_failures: 100, backoff_after: 3}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [4]}
- pods: {3: gone, 4: running}
- expect: {}
- engine: {registered: [4]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2}}
