scenario: a pod with a deletion timestamp is terminating if its container runs, and finished if its container has exited
about: SEE-1, END-1, END-2. Fault 47 and SNAP-5; the second is lost at that view, and neither is deleted by us.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- pods: {1: {running: {deleting: true}}}
- expect: {create: [3]}
- state: {default: {counting: 2, running: 1}}
- pods: {1: {running: {deleting: true, main: {exit_code: 0}}}}
- expect: {lose: {1: deleted_by_other}}
- pods: {2: {running: {deleting: true, main: {exit_code: 143}}}}
- expect: {lose: {2: deleted_by_other}, create: [4]}
- pods: {1: gone, 2: gone}
- expect: {}
