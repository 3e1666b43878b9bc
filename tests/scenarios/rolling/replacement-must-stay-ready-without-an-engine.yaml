scenario: with engine none, the old executor stays until its replacement has been Ready for healthy_after without interruption
about: ROLL
config: {engine: none, healthy_after: 10s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- advance: 1m
- template: {default: 1}
- expect: {create: [4]}
- pods: {4: running}
- advance: 9s
- pods: {4: {running: {ready: false}}}
- advance: 1h
- state: {default: {counting: 4, ready: 3, reasons: [pod_not_ready, rollout_stalled]}}
- pods: {4: running}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}, create: [5]}
- state: {default: {reasons: [waiting_for_schedule]}}
