scenario: pods that are terminating at a crash are not deleted again, do not count, and are reported lost when they are gone
about: LIVE-2, LIVE-1, END-1; nobody remembers whose delete it was
config: {start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], kill: [1]}
- pods: {1: terminating}
- expect: {delete: [1], create: [3]}
- crash: {list: {"1-1": terminating, "1-2": running, "1-3": pending}}
- expect: {}
- state: {default: {counting: 2}}
- pods: {"1-1": {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {"1-1": deleted_by_other}}
- pods: {"1-1": gone}
- expect: {}
