scenario: a kill deletes at once without a drain and refuses a later registration, and the executor is replaced because the target is unchanged
about: SHRINK-2 (kill), SHRINK-3, END-1, END-4; scheduler backend suite (kill executors), where a check follows after 5 s
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1]}
- engine: {kill: [1, 2]}
- expect: {delete: [1, 2], create: [3, 4]}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- pods: {1: {terminating: {grace: 30s}}, 2: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {2: killed}}
- advance: 5s
- expect: {}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed}}
