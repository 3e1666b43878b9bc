scenario: NotFound on a resize means that the pod is gone
about: SIZE, END-2
groups: {default: {target: 2, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- replies: {resize: {times: 1, with: not_found}}
- engine: {registered: [1, 2], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}, lose: {1: deleted_by_other}, create: [3]}
- replies: {resize: {times: 1, with: conflict}}
- engine: {metrics: {2: {memory: 950Mi}}}
- expect: {resize: {2: "1100Mi"}, lose: {2: deleted_by_other}, create: [4]}
