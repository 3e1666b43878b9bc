scenario: an unclear delete after the drain is retried, and a pod that ends in the meantime gets the reported reason as its cause
about: SPOT, END-1, END-2
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: evicted}
- expect: {drain: [1], create: [2]}
- replies: {delete: {times: 1, with: timeout}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: evicted}}
- advance: 1s
- expect: {delete: [1]}
