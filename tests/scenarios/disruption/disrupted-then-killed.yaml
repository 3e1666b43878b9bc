scenario: a disrupted executor that the engine kills during its drain is deleted at once, with cause killed
about: SPOT, SHRINK-2, END-1
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: preempted}
- expect: {drain: [1], create: [2]}
- engine: {kill: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
