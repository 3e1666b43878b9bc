scenario: after a crash during a stalled rollout, the surplus executor that is removed is the one that is not Ready, even if it is not the youngest
about: ROLL, SHRINK-2, LIVE-2
config: {engine: none}
adopt:
  "1-1": {running: {created: 1m ago, labels: {evenkeel.dev/template: "ab"}}}
  "1-2": {running: {created: 1h ago, ready: false}}
groups: {default: {target: 1}}
steps:
- expect: {delete: ["1-2"], create: [1]}
- pods: {"1-2": gone, 1: {running: {ready: false}}}
- advance: 1h
- expect: {lose: {"1-2": shrunk}}
- state: {default: {ready: 1, reasons: [pod_not_ready, rollout_stalled]}}
