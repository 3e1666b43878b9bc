scenario: at most a fixed number of creates start per interval, so the engine is not flooded with registrations
about: GROW-4 (ramp fixed); fault 30 (SPARK-20564)
config: {ramp: {fixed: {size: 3, every: 10s}}, max_failures: 100, backoff_after: 100}
groups: {default: {target: 7}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 9s
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [4, 5, 6]}
- advance: 9999ms
- pods: {1: gone}
- expect: {}
- advance: 1ms
- expect: {create: [7, 8]}
