scenario: an executor that reaches start_timeout but is running when its delete arrives survives, and is not a failure
about: GROW-6, SHRINK-1, FAIL-1 (charged when the delete is answered done); fault 51
config: {start_timeout: 10m, register_timeout: 10m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- replies: {delete: {times: 1, with: conflict}}
- advance: 10m
- expect: {delete: [1], create: [2]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 59s
- expect: {}
- state: {default: {target: 1, counting: 2, running: 1}}
- advance: 1s
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
