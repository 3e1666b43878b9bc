scenario: an executor on an unreachable node is a finding and is not ready, but stays until its node returns
about: SEE-1
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {running: {ready: false, node_unreachable: true}}}
- expect: {finding: [node_unreachable]}
- state: {default: {counting: 2, ready: 1, reasons: [state_unknown], at_target: false}}
- advance: 4m
- pods: {1: running}
- expect: {}
- state: {default: {counting: 2, ready: 2, at_target: true}}
