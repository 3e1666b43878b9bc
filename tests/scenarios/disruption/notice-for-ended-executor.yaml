scenario: a notice for an executor that has ended changes nothing
about: SPOT, END-1; each ends once
config: {max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- disrupt: {1: preempted}
- pods: {1: gone}
- disrupt: {1: preempted}
- expect: {}
- state: {default: {target: 1, counting: 1}}
