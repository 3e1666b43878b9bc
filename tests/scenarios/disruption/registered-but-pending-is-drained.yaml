scenario: a registered executor is drained when disrupted, even if its pod has not been seen running yet
about: SPOT
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- engine: {registered: [1]}
- disrupt: {1: preempted}
- expect: {drain: [1], create: [2]}
- engine: {drained: [1]}
- expect: {delete: [1]}
