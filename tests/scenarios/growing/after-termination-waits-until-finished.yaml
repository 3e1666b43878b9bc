scenario: with replace after_termination, a killed executor keeps its slot until it is seen finished
about: GROW-1, GROW-2, SHRINK-2; neither the decision, the answer nor the deletion timestamp frees the place
config: {max_failures: 100}
groups: {default: {target: 2, replace: after_termination}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: silence}
- engine: {kill: [1]}
- expect: {delete: [1]}
- state: {default: {target: 2, counting: 1, running: 2, unmet: [waiting_for_termination]}}
- answer: {delete: {1: ok}}
- pods: {1: terminating}
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: [waiting_for_termination]}}
- pods: {1: {failed: {exit_code: 143, deleting: true}}}
- expect: {lose: {1: killed}, create: [3]}
- pods: {1: gone}
- expect: {}
