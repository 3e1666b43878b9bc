scenario: a shutdown with delete also deletes kept finished pods
about: LIVE-4 (kept ones too), END-2; scheduler backend suite (stop all components)
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, label: [1], create: [2]}
- pods: {1: {gone: {labels: {"evenkeel.dev/finished": "true"}}}}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {}
- shutdown: delete
- list: {1: {failed: {exit_code: 1, labels: {"evenkeel.dev/finished": "true"}}}, 2: running}
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {lose: {2: killed}}
