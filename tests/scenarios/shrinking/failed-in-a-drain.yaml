scenario: an executor that the engine reports failed while it drains is deleted at once, with cause unhealthy
about: SHRINK-2, END-1; the later word of the engine is the harsher one
config: {max_failures: 0, drain_timeout: 5m, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- engine: {failed: {1: stuck}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: {unhealthy: {reason: stuck}}}, halt: failure_budget}
