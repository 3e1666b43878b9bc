scenario: a throttled label write pauses creates and deletes too, and is retried when the hold ends
about: GROW-4, END-2
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {label: {times: 1, with: {throttled: {retry_after: 4s}}}}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {create: [2], label: [1], lose: {1: app_failed}}
- pods: {2: running}
- engine: {registered: [2]}
- engine: {kill: [2]}
- state: {default: {target: 1, counting: 0, unmet: [throttled]}}
- advance: 3999ms
- expect: {}
- advance: 1ms
- expect: {label: [1], delete: [2], create: [3]}
