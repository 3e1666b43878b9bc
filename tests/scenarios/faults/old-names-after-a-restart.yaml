scenario: names are never reused across restarts, so a late pod of the first incarnation displaces no executor of the third
about: GROW-3, LIVE-1, LIVE-2, SHRINK-1; faults 53, 90 and 57 (cloud-on-k8s#4956, casskop#316)
config: {pending_protection: 0s, start_timeout: never, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- crash: {list: {}}
- expect: {create: [1]}
- pods: {1: running}
- crash: {list: {"2-1": running}}
- expect: {}
- engine: {registered: ["2-1"]}
- pods: {"1-7": {pending: {on_node: false}}}
- expect: {delete: ["1-7"]}
- pods: {"1-7": gone}
- expect: {lose: {"1-7": shrunk}}
- target: {default: 2}
- expect: {create: [1]}
