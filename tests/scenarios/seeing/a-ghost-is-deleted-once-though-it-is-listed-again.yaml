scenario: a ghost whose delete succeeded is not deleted again while listings still show it, and is forgotten when they no longer do
about: SEE-3, SEE-5, END-2
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod]}
- pods: {2: running}
- engine: {registered: [2]}
- list: {1: {running: {uid: other}}, 2: running}
- list: {1: {running: {uid: other}}, 2: running}
- expect: {}
- list: {2: running}
- expect: {}
