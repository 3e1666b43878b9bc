scenario: with engine none, a disrupted running executor is deleted at once
about: SPOT, SHRINK-2; a drain is a delete there
config: {engine: none}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 1m
- disrupt: {1: preempted}
- expect: {delete: [1], create: [2]}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
