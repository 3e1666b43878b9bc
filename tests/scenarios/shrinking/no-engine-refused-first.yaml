scenario: without an engine, a refused create is withdrawn before any running executor is removed
about: SHRINK-2, END-4
config: {engine: none, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 1m
- replies: {create: quota}
- target: {default: 3}
- expect: {create: [2, 3]}
- target: {default: 1}
- advance: 10m
- expect: {}
- target: {default: 0}
- expect: {delete: [1]}
