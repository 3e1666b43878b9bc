scenario: a rollout replaces an up-to-date executor whose sidecar has exited, and then continues
about: ROLL
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- template: {default: 1}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {create: [3], drain: [1]}
- advance: 4m
- pods: {3: {running: {ready: false, sidecars: {proxy: {exit_code: 0}}}}}
- engine: {drained: [1]}
- pods: {1: gone, 4: running}
- engine: {registered: [4]}
- expect: {delete: [1], lose: {1: rolled}, create: [4]}
- advance: 1m
- expect: {drain: [3], create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- expect: {drain: [2]}
