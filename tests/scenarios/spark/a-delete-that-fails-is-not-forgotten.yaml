scenario: an excess executor whose delete fails no longer counts and is refused, and its delete is retried until it is gone
about: SHRINK-1, SHRINK-3, END-2; allocator suite, W-16 (ids that are ignored though their delete failed)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- advance: 60s
- replies: {delete: timeout}
- target: {default: 1}
- expect: {delete: [2]}
- state: {default: {target: 1, counting: 1}}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- advance: 1s
- expect: {delete: [2]}
- replies: {delete: ok}
- advance: 2s
- expect: {delete: [2]}
- pods: {2: gone}
- advance: 10m
- expect: {lose: {2: shrunk}}
