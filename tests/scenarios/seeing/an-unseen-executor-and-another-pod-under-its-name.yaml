scenario: the pod in the create response is the executor, and another pod that appears under its name is a ghost
about: SEE-3. Ours was created and never seen; the first sight under the name has another UID than the answer said.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod]}
- state: {default: {target: 1, counting: 1, running: 0}}
