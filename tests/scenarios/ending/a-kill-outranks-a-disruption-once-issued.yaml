scenario: a disrupted pod whose delete was issued gets the delete's cause if it disappears, and the disruption's cause if it finished
about: END-1. Our decision is first in the second list, the disruption is first in the first.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- target: {default: 0}
- replies: {delete: silence}
- engine: {kill: [1, 2]}
- expect: {delete: [1, 2]}
- pods: {1: {terminating: {condition: PreemptionByScheduler}}, 2: {failed: {exit_code: 137, condition: PreemptionByScheduler}}}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: preempted}}
