scenario: an older event does not bring back a ghost of which the watch showed only the end
about: SEE-2, SEE-3
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: gone}
- list: {2: pending}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {create: [1, 2], lose: {1: deleted_by_other}}
- pods: {1: {gone: {uid: other}}}
- pods: {revision: before 7, pods: {1: {running: {uid: other}}}}
- expect: {}
