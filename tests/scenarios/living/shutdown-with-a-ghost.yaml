scenario: a ghost that appears during a shutdown is deleted too
about: LIVE-4, SEE-3; it gets no notice of its own
config: {max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- shutdown: delete
- pods: {1: {running: {uid: other}}}
- expect: {delete: [1, 2], finding: [ghost_pod]}
- pods: {2: gone}
- expect: {lose: {2: killed}}
