scenario: an executor that gets work before its idle timeout is not released, and the timeout restarts when it is idle again
about: SHRINK-2 (shrink idle); fault 38 (ray#35560, ray#34019)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1]}
- target: {default: 1}
- advance: 59999ms
- engine: {busy: [1]}
- expect: {}
- advance: 10s
- engine: {idle: [1]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1]}
- engine: {busy: [1]}
- advance: 5m
- pods: {1: gone}
- expect: {delete: [1], lose: {1: shrunk}}
