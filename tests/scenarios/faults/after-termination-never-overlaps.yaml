scenario: with replace after_termination, a drain, a delete and a crash in between never lead to two executors at once
about: GROW-1 (replace), SHRINK-2, LIVE-1; faults 89 and 46
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1, replace: after_termination}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], release: [1]}
- expect: {drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- crash: {list: {"1-1": {running: {deleting: true, grace: 600s}}}}
- advance: 5m
- expect: {}
- state: {default: {target: 1, counting: 0, unmet: [waiting_for_termination]}}
- pods: {"1-1": {gone: {grace: 600s}}}
- expect: {lose: {"1-1": deleted_by_other}, create: [1]}
