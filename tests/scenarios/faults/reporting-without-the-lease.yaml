scenario: without the lease, the controller reports drains of externally deleted pods, losses, refusals and a halt, but does not act
about: LIVE-1 (goes on seeing and telling), END-1, SHRINK-3, FAIL-1; faults 58 and 59 (duckgres#820, duckgres#407)
config: {max_failures: 0, backoff_after: 100, pending_protection: 0s}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: pending}
- engine: {registered: [1, 2, 3]}
- lease: lost
- pods: {1: {terminating: {grace: 30s}}}
- expect: {drain: [1]}
- pods: {2: {failed: {exit_code: 3}}}
- expect: {lose: {2: app_failed}, halt: failure_budget}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- target: {default: 1}
- engine: {kill: [3]}
- pods: {1: gone}
- advance: 1m
- expect: {lose: {1: deleted_by_other}}
- lease: won
- list: {"1-2": {failed: {exit_code: 3}}, "1-3": running, "1-4": pending}
- expect_within: {delete: ["1-2", "1-3"], lose: {}, create: []}
