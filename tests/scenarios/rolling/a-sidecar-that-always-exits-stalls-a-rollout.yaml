scenario: if every new pod's sidecar exits, a rollout retries one pod per backoff_max, keeps the old executor, and is reported as stalled
about: ROLL
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- template: {default: 1}
- pods: {2: {running: {ready: false, sidecars: {proxy: {exit_code: 1}}}}}
- engine: {registered: [2]}
- advance: 299s
- expect: {create: [2]}
- advance: 1s
- expect: {drain: [2], create: [3]}
- engine: {drained: [2]}
- advance: 10s
- pods: {2: gone, 3: {running: {ready: false, sidecars: {proxy: {exit_code: 1}}}}}
- engine: {registered: [3]}
- advance: 290s
- expect: {delete: [2], lose: {2: rolled}, drain: [3], create: [4]}
- engine: {drained: [3]}
- pods: {3: gone}
- state: {default: {ready: 1, reasons: [waiting_for_schedule, rollout_stalled]}}
