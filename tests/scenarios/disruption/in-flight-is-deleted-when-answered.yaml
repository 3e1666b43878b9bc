scenario: an executor disrupted while its create is in flight is replaced at once, and deleted when the create returns
about: SPOT, SEE-5, GROW-1
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1]}
- disrupt: {1: preempted}
- expect: {create: [2]}
- state: {default: {target: 1, counting: 1, in_flight: 2}}
- answer: {create: {1: ok}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
