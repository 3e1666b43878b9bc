scenario: the age of an adopted pending pod comes from the server, not from the controller's uptime
about: SHRINK-1, GROW-6, LIVE-1; faults 43 and 51. Nobody saw when it got its node, so its start is timed from its adoption.
config: {pending_protection: 10m, start_timeout: 10m, max_failures: 100, backoff_after: 100}
adopt: {"1-1": {pending: {created: 9m ago}}, "1-2": {pending: {created: 9m ago}}, "1-3": running}
groups: {default: {target: 2}}
steps:
- expect: {}
- engine: {registered: ["1-3"]}
- wake: 1m
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-2"]}
- pods: {"1-2": gone}
- expect: {lose: {"1-2": shrunk}}
- advance: 539999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"], create: [1]}
