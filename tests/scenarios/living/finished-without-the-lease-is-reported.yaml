scenario: a pod that finished while the lease was lost is reported, and counted if this controller had seen it running
about: LIVE-1, END-1; what it has not known may have been counted by another
config: {max_failures: 10, backoff_after: 100}
groups: {default: {target: 2}}
adopt: {"1-1": running, "1-2": running}
steps:
- engine: {registered: ["1-1", "1-2"]}
- expect: {}
- lease: lost
- lease: won
- list: {"1-1": running, "1-2": {failed: {exit_code: 3}}, "1-3": {failed: {exit_code: 4}}}
- expect: {lose: {"1-2": {app_failed: {exit_code: 3}}, "1-3": {app_failed: {exit_code: 4}}}, delete: ["1-2", "1-3"], create: [1]}
- state: {default: {counting: 2}}
