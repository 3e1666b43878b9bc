scenario: an executor marked for deletion is refused when it registers
about: SHRINK-3, SHRINK-1, END-1 (lost when it is gone). Fault 5 (SPARK-29950), weakness W-15.
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- advance: 60s
- expect: {}
- target: {default: 1}
- expect: {delete: [2]}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
