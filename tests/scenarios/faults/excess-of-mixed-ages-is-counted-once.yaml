scenario: excess is taken from pods that are old enough, and pods already leaving are not counted as excess again
about: SHRINK-1, GROW-1; fault 8 (SPARK-34334)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 3}}
steps:
- advance: 40s
- target: {default: 6}
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: pending, 4: pending, 5: pending}
- engine: {registered: [1]}
- advance: 20s
- target: {default: 2}
- expect: {delete: [2, 3]}
- target: {default: 1}
- expect: {}
- wake: 40s
- target: {default: 3}
- advance: 40s
- expect: {delete: [6]}
- pods: {2: gone, 3: gone, 6: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 6: shrunk}}
- state: {default: {target: 3, counting: 3, running: 1, pending: 2}}
