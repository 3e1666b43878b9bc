scenario: a probe that ends without a failure does not change the backoff
about: FAIL-2 (a probe that ends otherwise), SHRINK-2; backoff suite (deleted executors)
config: {backoff_after: 1, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}, 2: running}
- engine: {registered: [2]}
- expect: {lose: {1: app_failed}, delete: [1]}
- advance: 30s
- expect: {create: [3]}
- pods: {1: gone, 3: pending}
- advance: 10s
- engine: {release: [3]}
- expect: {delete: [3]}
- pods: {3: gone}
- expect: {lose: {3: released}}
- wake: 50s
- advance: 49999ms
- expect: {}
- advance: 1ms
- expect: {create: [4]}
