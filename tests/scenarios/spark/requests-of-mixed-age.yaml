scenario: among requested executors of mixed age, each is deleted as excess only when it is old enough
about: SHRINK-1 (created counts from its answer); allocator suite (SPARK-34334), Spark's limit is strict, ours is inclusive
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 1}}
steps:
- advance: 20s
- target: {default: 2}
- advance: 20s
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- advance: 20s
- target: {default: 1}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
- wake: 20s
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: gone, 3: pending}
- advance: 10m
- expect: {lose: {2: shrunk}}
- state: {default: {target: 1, counting: 1, pending: 1}}
