scenario: a kill is not delayed by the backoff of a resize that had no effect
about: SIZE, SHRINK-2, SEE-5
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: quota_conflict}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- advance: 40s
- target: {default: 0}
- engine: {kill: [1]}
- expect: {resize: {1: "1100Mi"}, delete: [1]}
