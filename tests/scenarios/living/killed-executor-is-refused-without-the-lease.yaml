scenario: without the lease the engine still gets notices, including the refusal of a killed executor
about: LIVE-1, SHRINK-3; stops acting, goes on telling
config: {register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- lease: lost
- engine: {kill: [1]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
