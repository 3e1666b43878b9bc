scenario: an executor that exits with 0 before the kill reaches its pod is completed
about: END-1. The delete is under way; the first view of the end has no deletion timestamp.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- replies: {delete: silence}
- engine: {kill: [1]}
- expect: {delete: [1], create: [2]}
- pods: {1: succeeded}
- expect: {lose: {1: completed}}
