scenario: an executor that registers while its create is unclear is kept, and its create is not retried
about: GROW-3, SHRINK-3
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- advance: 500ms
- engine: {registered: [1]}
- advance: 20s
- expect: {create: [1]}
- state: {default: {counting: 1}}
- pods: {1: running}
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: []}}
