scenario: a disrupted executor that is running but unregistered is drained too, and is not refused if it then registers
about: SPOT, SHRINK-3, GROW-1
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- disrupt: {1: evicted}
- expect: {drain: [1], create: [2]}
- engine: {registered: [1]}
- expect: {}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: evicted}}
