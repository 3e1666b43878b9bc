scenario: killing an executor that has ended, is already terminating or never existed does nothing
about: SHRINK-2, END-1; scheduler backend suite (kill executors with none of them running)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [3]}
- engine: {kill: [1]}
- pods: {1: gone}
- engine: {kill: [1]}
- expect: {}
- engine: {kill: [2]}
- expect: {delete: [2], create: [4]}
- engine: {kill: [2], release: [2]}
- expect: {}
- pods: {2: gone}
- expect: {lose: {2: killed}}
