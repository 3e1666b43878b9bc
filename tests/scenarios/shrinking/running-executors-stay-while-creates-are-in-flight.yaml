scenario: without an engine, a lower target removes no running executor in place of one whose create is in flight
about: SHRINK-2
config: {engine: none}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- replies: {create: silence}
- target: {default: 4}
- expect: {create: [3, 4]}
- target: {default: 2}
- expect: {}
- answer: {create: {3: ok, 4: ok}}
- expect: {delete: [3, 4]}
