scenario: with replace after_termination, an executor that is still terminating is not excess when the target falls
about: SHRINK-1, GROW-1; counting is 1 and the target 1, though two pods are there
config: {pending_protection: 0s, start_timeout: never}
groups: {default: {target: 2, replace: after_termination}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: true}}}
- engine: {registered: [1], kill: [1]}
- pods: {1: terminating}
- expect: {delete: [1]}
- state: {default: {target: 2, counting: 1, unmet: [starting, waiting_for_termination]}}
- target: {default: 1}
- expect: {}
- state: {default: {target: 1, counting: 1, unmet: [starting]}}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- target: {default: 0}
- expect: {delete: [2]}
