scenario: a pod of the current incarnation with an id that was never issued is a finding, and is never counted or touched
about: SEE-3, SHRINK-3. Whatever becomes of it, and whatever is wanted.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running, 7: running}
- engine: {registered: [1]}
- expect: {finding: [unknown_executor]}
- state: {default: {target: 1, counting: 1, running: 1}}
- engine: {registered: [7]}
- expect: {refuse: [7]}
- engine: {release: [7], kill: [7]}
- pods: {7: {failed: {exit_code: 1}}}
- expect: {}
- suspend: true
- expect: {drain: [1]}
- list: {1: running, 7: {failed: {exit_code: 1}}}
- expect_within: {delete: [], lose: {}}
