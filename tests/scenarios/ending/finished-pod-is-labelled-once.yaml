scenario: with keep_finished, a finished pod that is seen again unchanged is not labeled again
about: END-2, SEE-5. The label was answered done; a view that does not show it yet is no reason to ask again.
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, label: [1], create: [2]}
- pods: {1: {failed: {exit_code: 1}}}
- list: {1: {failed: {exit_code: 1}}, 2: pending}
- expect: {}
