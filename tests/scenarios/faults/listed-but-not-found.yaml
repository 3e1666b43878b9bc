scenario: a pod whose delete returns NotFound is gone, even if an older listing still shows it
about: END-2 (NotFound counts as seeing it), SEE-2, SEE-5; fault 91 (rackerlabs/spot#323)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: not_found}
- engine: {kill: [1]}
- pods: {2: {failed: {exit_code: 7}}}
- expect: {delete: [1, 2], lose: {1: killed, 2: {app_failed: {exit_code: 7}}}, create: [3, 4]}
- list: {started: 0s ago, revision: before 4, pods: {1: running, 2: running}}
- pods: {revision: before 4, pods: {1: running}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 0}}
