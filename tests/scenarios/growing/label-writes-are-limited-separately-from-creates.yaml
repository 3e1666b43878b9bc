scenario: label writes for finished pods have a concurrency limit separate from that of creates
about: GROW-4, END-2
config: {max_in_flight: 1, keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- replies: {create: silence, label: silence}
- pods: {1: failed, 2: failed}
- expect: {lose: {1: app_failed, 2: app_failed}, label: [1], create: [3]}
- answer: {label: {1: ok}}
- expect: {label: [2]}
- answer: {create: {3: ok}}
- expect: {create: [4]}
