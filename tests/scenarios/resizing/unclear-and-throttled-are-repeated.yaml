scenario: an unclear resize is retried after a second, and a throttled resize when the server allows it
about: SIZE, END-2, GROW-4
groups: {default: {target: 1, resources: {memory: 1000Mi}, resize: {}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {resize: {times: 1, with: timeout}}
- engine: {registered: [1], metrics: {1: {memory: 950Mi}}}
- expect: {resize: {1: "1100Mi"}}
- replies: {resize: {throttled: {retry_after: 7s}}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {resize: {1: "1100Mi"}}
- replies: {resize: ok}
- advance: 6999ms
- expect: {}
- advance: 1ms
- expect: {resize: {1: "1100Mi"}}
