scenario: two crashes in a row cause no duplicate pods and no reused ids
about: LIVE-2, LIVE-1; a pod of each life, and one that only the first knew
config: {start_timeout: never, register_timeout: never}
groups: {default: {target: 3}}
steps:
- expect: {create: ["1-1", "1-2", "1-3"]}
- pods: {1: running, 2: running}
- crash: {list: {"1-1": running, "1-2": running}}
- expect: {create: ["2-1"]}
- crash: {list: {"1-1": running, "1-2": running, "2-1": pending}}
- expect: {}
- pods: {"1-2": gone}
- expect: {lose: {"1-2": deleted_by_other}, create: ["3-1"]}
- pods: {"1-3": running}
- expect: {}
- state: {default: {target: 3, counting: 4, running: 2}}
