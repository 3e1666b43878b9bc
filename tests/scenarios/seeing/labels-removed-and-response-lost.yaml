scenario: the retry of an unclear create finds its own pod without labels, and deletes it
about: SEE-4, GROW-3. The pod is not taken for a foreign one, which would leak it.
config: {max_failures: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: timeout}
- target: {default: 1}
- expect: {create: [1]}
- replies: {create: labels_removed}
- advance: 1s
- expect: {create: [1], lose: {1: deleted_by_other}, delete: [1], finding: [strayed_pod]}
