scenario: an executor whose pod is preempted during its drain is reported lost as preempted
about: SHRINK-2, END-1; with a deletion timestamp and before our own delete
config: {drain_timeout: 5m, max_failures: 0}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- pods: {1: {running: {deleting: true, condition: PreemptionByScheduler}}}
- engine: {drained: [1]}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
