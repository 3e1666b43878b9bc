scenario: a second drained report causes no second delete
about: SHRINK-2, SEE-5
config: {drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- engine: {drained: [1]}
- pods: {1: {running: {deleting: true}}}
- engine: {drained: [1]}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: released}}
