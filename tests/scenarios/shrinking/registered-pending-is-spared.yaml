scenario: of two pending pods, the registered pod is spared even though it is younger and unscheduled
about: SHRINK-1, SHRINK-2; registered is never a victim, whatever its pod shows
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 10s
- target: {default: 2}
- expect: {create: [2]}
- pods: {2: {pending: {on_node: false}}}
- engine: {registered: [2]}
- advance: 1m
- target: {default: 1}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
- target: {default: 0}
- advance: 1h
- expect: {}
- state: {default: {target: 0, counting: 1}}
