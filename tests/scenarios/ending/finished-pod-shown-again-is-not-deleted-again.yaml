scenario: a finished pod that is seen repeatedly is deleted once
about: END-2, SEE-5. Fault 14 (SPARK-54198), the same delete sent at every look.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {}
- list: {1: {failed: {exit_code: 1}}, 2: pending}
- expect: {}
- pods: {1: gone}
- expect: {}
