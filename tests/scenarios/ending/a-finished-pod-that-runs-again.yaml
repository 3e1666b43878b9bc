scenario: a finished pod that is seen running again is a finding, and changes neither its cause nor any count
about: END-1, END-4. A cause once established is not changed by later views; nonsense is a finding.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: silence}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {delete: [1], lose: {1: {app_failed: {exit_code: 1}}}, create: [2]}
- pods: {1: running}
- expect: {finding: [illegal_state]}
- state: {default: {counting: 1, running: 0}}
- pods: {1: {failed: {exit_code: 2}}}
- pods: {1: gone}
- expect: {}
