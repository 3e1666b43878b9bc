scenario: a scale-down victim whose pod gets the condition during its deletion has cause shrunk
about: SPOT, SHRINK-1, END-1; our delete was issued before
config: {pending_protection: 60s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- advance: 60s
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: {terminating: {condition: EvictionByEvictionAPI}}}
- disrupt: {1: preempted}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
