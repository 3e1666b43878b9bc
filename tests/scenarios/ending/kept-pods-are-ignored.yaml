scenario: a kept pod is ignored by this incarnation and the next, until a shutdown with delete
about: END-2, LIVE-4. Fault 72; its label takes it out of every count.
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {create: [1, 2], lose: {1: {app_failed: {exit_code: 1}}}, label: [1]}
- pods: {1: {failed: {labels: {"evenkeel.dev/finished": "true"}}}}
- pods: {2: running}
- expect: {}
- crash: {list: {"1-1": {failed: {labels: {"evenkeel.dev/finished": "true"}}}, "1-2": running}}
- expect: {}
- state: {default: {counting: 1, running: 1}}
- shutdown: delete
- expect: {delete: ["1-2"]}
