scenario: old executors that all fail their readiness probes for a while are not exchanged for replacements that are not Ready
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {4: {running: {ready: false}}}
- engine: {registered: [4]}
- expect: {create: [4]}
- pods: {1: {running: {ready: false}}, 2: {running: {ready: false}}, 3: {running: {ready: false}}}
- advance: 5m
- expect: {}
