scenario: a pod that has the disruption condition in the first listing is drained and replaced
about: SPOT, LIVE-1
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1, 2]}
- crash: {list: {"1-1": {running: {condition: PreemptionByScheduler}}, "1-2": running, "1-3": {pending: {condition: PreemptionByScheduler}}}}
- expect: {drain: ["1-1"], delete: ["1-3"], create: [1, 2]}
- engine: {registered: ["1-1", "1-2"]}
- engine: {drained: ["1-1"]}
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone, "1-3": gone}
- expect: {lose: {"1-1": preempted, "1-3": preempted}}
