scenario: an executor reported disrupted twice, and by its pod condition too, is drained once and replaced once
about: SPOT, END-1; twice reported
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: preempted}
- disrupt: {1: preempted}
- pods: {1: {running: {condition: PreemptionByScheduler}}}
- disrupt: {1: preempted}
- expect: {drain: [1], create: [2]}
- pods: {2: running}
- engine: {registered: [2], drained: [1]}
- expect: {delete: [1]}
- disrupt: {1: preempted}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
- disrupt: {1: preempted}
- expect: {}
