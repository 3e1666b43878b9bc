scenario: an executor that registers while its create is unclear is kept, and the registration resolves the create
about: SHRINK-3, GROW-3; no repeat, no victim, no second one
config: {pending_protection: 0s, missing_tolerance: 1h}
groups: {default: {target: 0}}
steps:
- replies: {create: lost}
- target: {default: 1}
- engine: {registered: [1]}
- expect: {create: [1]}
- advance: 10m
- expect: {}
- state: {default: {counting: 1}}
- target: {default: 0}
- advance: 10m
- expect: {}
- state: {default: {counting: 1}}
- pods: {1: running}
- engine: {release: [1]}
- expect: {drain: [1]}
