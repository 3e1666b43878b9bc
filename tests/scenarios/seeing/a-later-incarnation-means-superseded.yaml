scenario: a pod of a later incarnation stops all actions at once, until the lease is reacquired as an even later incarnation
about: SEE-3, LIVE-1. It goes on telling; what it could not do is done by the incarnation that comes after.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {"3-1": running}
- expect: {finding: [superseded]}
- target: {default: 4}
- engine: {kill: [2]}
- pods: {1: {failed: {exit_code: 1}}}
- advance: 5m
- expect: {lose: {1: {app_failed: {exit_code: 1}}}}
- lease: won
- list: {"1-1": {failed: {exit_code: 1}}, "1-2": running, "3-1": running}
- expect_within: {delete: ["1-1", "1-2"], create: ["4-1", "4-2", "4-3"], lose: {}}
