scenario: an executor that registered before its pod was seen is not a scale-down victim
about: SHRINK-1, SHRINK-2; 1 is created and registered, 2 is created only
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- engine: {registered: [1]}
- advance: 60s
- target: {default: 0}
- expect: {delete: [2]}
- pods: {2: gone}
- advance: 10m
- expect_within: {lose: {2: shrunk}, delete: []}
- state: {default: {target: 0, counting: 1}}
