scenario: a target that rises and falls faster than pods start causes no duplicate creates and no deletes
about: GROW-1, SHRINK-1; fault 7 (SPARK-33099)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- target: {default: 1}
- advance: 250ms
- target: {default: 5}
- advance: 250ms
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending}
- target: {default: 0}
- advance: 250ms
- target: {default: 5}
- advance: 250ms
- target: {default: 2}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- target: {default: 5}
- expect: {}
- engine: {registered: [1, 2, 3, 4, 5]}
- target: {default: 1}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 5, running: 5, unmet: [excess]}}
