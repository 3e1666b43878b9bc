scenario: a shutdown with delete also deletes kept finished pods, once all other pods are gone
about: LIVE-4, END-2; they are out of the view, so a listing of their own finds them
config: {keep_finished: true, max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, label: [1], create: [2]}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- shutdown: delete
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: killed}}
- list: {1: {failed: {exit_code: 1, labels: {"evenkeel.dev/finished": "true"}}}}
- expect: {delete: [1]}
- list: {}
- advance: 10m
- expect: {}
