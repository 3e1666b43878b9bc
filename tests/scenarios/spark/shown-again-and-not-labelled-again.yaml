scenario: a kept pod that is seen again is not labeled again
about: END-2 (keep_finished); lifecycle suite (keep executor pods)
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, label: [1], create: [2]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 1m
- expect: {}
