scenario: an executor that registers while another client is deleting its pod is asked to drain and kept until the pod is gone
about: END-1, SHRINK-3. It is neither condemned nor ended, so it is not refused.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- expect: {create: [1]}
- pods: {1: terminating}
- expect: {create: [2]}
- engine: {registered: [1]}
- expect: {drain: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
