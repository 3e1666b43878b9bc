scenario: the next controller repeats a kill that a crash prevented, and keeps a victim that is needed again
about: LIVE-2, SHRINK-1, SHRINK-2; 1 was killed, 2 was a victim
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: true}}}
- engine: {registered: [1]}
- advance: 60s
- replies: {delete: silence}
- target: {default: 1}
- engine: {kill: [1]}
- expect: {delete: [1, 2], create: [3]}
- replies: {delete: ok}
- crash: {list: {"1-1": running, "1-2": {pending: {on_node: true}}}}
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": killed}}
- state: {default: {target: 1, counting: 1}}
