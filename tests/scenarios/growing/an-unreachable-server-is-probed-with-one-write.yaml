scenario: while the server is unreachable, one delete follows each pause, and its success releases the others
about: GROW-4, LIVE-4
config: {api_retry_max: 2s}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- replies: {delete: unreachable}
- shutdown: delete
- expect: {create: [1, 2, 3, 4], delete: [1, 2, 3, 4]}
- advance: 1s
- expect: {delete: [1]}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- replies: {delete: ok}
- advance: 2s
- expect: {delete: [1, 2, 3, 4]}
