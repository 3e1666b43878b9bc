scenario: a draining executor that another client deletes is deleted_by_other, because the controller had issued no delete
about: END-1, SHRINK-2, END-4. The other was drained, and its delete issued in time.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- engine: {drained: [2]}
- expect: {drain: [1, 2], delete: [2]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: deleted_by_other, 2: released}}
