scenario: a fleet that has worked does not halt when it is started again after a clean stop
about: FAIL-1, LIVE-4
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- advance: 10s
- shutdown: delete
- pods: {1: gone}
- list: {}
- finished: true
- expect: {create: [1], delete: [1], lose: {1: killed}}
- restart: {list: {}}
- pods: {1: failed}
- pods: {2: failed}
- advance: 60s
- pods: {3: failed}
- expect: {create: [1, 2, 3], lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3]}
- state: {default: {unmet: [backing_off]}}
