scenario: the old executor is kept while its replacement fails to start, and another replacement is created
about: ROLL (drain when the new one has started well), FAIL-2; faults 88 and 89
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100, backoff_after: 100}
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
