scenario: a kill of an executor whose create is in flight waits for the response, and ends as killed or without a notice
about: SEE-5, SHRINK-2 (kill), END-4 (withdrawn); faults 93 and 99 (karpenter#3176, nomad#27175)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- target: {default: 0}
- engine: {kill: [1, 2]}
- expect: {}
- replies: {create: ok}
- answer: {create: {1: ok, 2: quota}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- state: {default: {target: 0, counting: 0, in_flight: 0, unmet: []}}
