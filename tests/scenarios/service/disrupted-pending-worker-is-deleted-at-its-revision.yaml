scenario: a disrupted worker whose pod seems to be pending is deleted only at that revision, and drains if it has started
about: SERVICE, SPOT; the eviction that has set the condition may have failed
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- replies: {delete: {times: 1, with: conflict}}
- pods: {1: {pending: {condition: EvictionByEvictionAPI}}}
- expect: {drain: [1], delete: [1], create: [2]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- work: {1: {state: drained}}
- expect: {delete: [1]}
