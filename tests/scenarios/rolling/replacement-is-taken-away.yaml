scenario: a replacement that is killed or preempted before it has started successfully is recreated
about: ROLL, SHRINK-2, SPOT
groups: {default: {target: 1, roll: {every: 1h}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {create: [2]}
- pods: {2: running}
- engine: {kill: [2]}
- expect: {delete: [2], create: [3]}
- pods: {2: gone, 3: pending}
- expect: {lose: {2: killed}}
- disrupt: {3: preempted}
- expect: {delete: [3], create: [4]}
- pods: {3: gone, 4: running}
- expect: {lose: {3: preempted}}
- engine: {registered: [4]}
- expect: {drain: [1]}
