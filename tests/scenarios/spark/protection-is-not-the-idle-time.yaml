scenario: the protection of a pending executor is independent of the idle timeout
about: SHRINK-1, SHRINK-2 (shrink idle); allocator suite (SPARK-33099), where one key is both
config: {pending_protection: 30s, start_timeout: never, max_failures: 100}
groups: {default: {target: 3, shrink: idle, idle_timeout: 10s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: {pending: {on_node: false}}, 3: running}
- engine: {registered: [1, 3]}
- target: {default: 2}
- advance: 10s
- expect: {}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
- engine: {idle: [1, 3]}
- advance: 1h
- expect: {}
