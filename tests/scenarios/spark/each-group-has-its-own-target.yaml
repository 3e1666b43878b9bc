scenario: groups grow, fail and shrink independently, and each gets consecutive ids within a plan
about: GROW-1, GROW-2, SHRINK-1; allocator suite (SPARK-33288)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {a: {target: 1}, b: {target: 2}}
steps:
- expect: {create: {a: [1], b: [2, 3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {a: 2, b: 3}
- expect: {create: {a: [4], b: [5]}}
- pods: {4: running, 5: running}
- engine: {registered: [4, 5]}
- pods: {2: {failed: {exit_code: 9}}}
- expect: {lose: {2: app_failed}, delete: [2], create: {b: [6]}}
- pods: {2: gone}
- target: {b: 2}
- expect: {}
- advance: 60s
- expect: {delete: [6]}
- pods: {6: gone}
- expect: {lose: {6: shrunk}}
- state: {a: {target: 2, counting: 2, running: 2}, b: {target: 2, counting: 2, running: 2}}
