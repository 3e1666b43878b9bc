scenario: a pod that fails while its kill is in flight gets the observed failure as its cause
about: END-1 (finished, with no deletion timestamp), FAIL-1; faults 24 and 25
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- replies: {delete: silence}
- engine: {kill: [1]}
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 134}}}
- expect: {lose: {1: {app_failed: {exit_code: 134}}}, halt: failure_budget}
- answer: {delete: {1: ok}}
- pods: {1: gone}
- expect: {}
