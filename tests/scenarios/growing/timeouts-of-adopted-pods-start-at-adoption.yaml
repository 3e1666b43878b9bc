scenario: an adopted pod gets the full start and register timeouts, counted from its adoption
about: >
  GROW-6, LIVE-1, FAIL-2. The first may have waited for its node nearly all of its time: nobody saw it. The third waits for one still.
config: {start_timeout: 10m, register_timeout: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
adopt: {"1-1": {pending: {created: 9m ago}}, "1-2": {running: {created: 20m ago}}, "1-3": {pending: {on_node: false, created: 20h ago}}}
steps:
- expect: {}
- wake: 10m
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1", "1-2"], create: ["2-1", "2-2"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {lose: {"1-1": start_timeout, "1-2": start_timeout}}
