scenario: a failed pod that runs again is a finding, and is neither counted nor reported again
about: END-1 (once), SEE-1, GROW-1; fault 98 (nomad#28445)
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {delete: silence}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {1: running}
- expect: {finding: [illegal_state]}
- pods: {1: pending}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- state: {default: {target: 1, counting: 1, running: 0}}
- pods: {1: gone}
- expect: {}
