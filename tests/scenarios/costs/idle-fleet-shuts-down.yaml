scenario: with on_max_idle shutdown, an idle fleet shuts down
about: COST, LIVE-4
config: {max_idle: 10m, on_max_idle: shutdown}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- advance: 10m
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
