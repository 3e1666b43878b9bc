scenario: a released executor whose create is in flight is deleted as soon as the create returns
about: SHRINK-2, SEE-5; no second write before the first closes, and a refused one is withdrawn
config: {start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {}
- answer: {create: {1: ok, 2: quota}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}}
- advance: 10m
- expect: {}
