scenario: without the lease, starts, ends and listings are still observed and reported, and drains are requested for externally deleted pods
about: LIVE-1, END-1, GROW-5
config: {max_failures: 10, backoff_after: 100, start_timeout: never}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- lease: lost
- pods: {1: terminating, 2: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {drain: [1], lose: {2: oom_killed}}
- list: {1: terminating, 2: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {3: deleted_by_other, 4: vanished}}
- pods: {1: gone}
- advance: 10m
- expect: {lose: {1: deleted_by_other}}
