scenario: failed executors that are kept or cannot be deleted count toward neither the target nor, once out of view, max_executors
about: GROW-1, END-2 (keep_finished), GROW-2; fault 72 (ARC#3700, ARC#4258)
config: {keep_finished: true, max_executors: 3, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, label: [1], create: [3]}
- pods: {1: {gone: {labels: {"evenkeel.dev/finished": "true"}}}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, label: [2], create: [4]}
- pods: {2: {gone: {labels: {"evenkeel.dev/finished": "true"}}}, 3: running, 4: running}
- engine: {registered: [3, 4]}
- target: {default: 4}
- expect: {create: [5]}
- state: {default: {target: 4, counting: 3, running: 2}}
