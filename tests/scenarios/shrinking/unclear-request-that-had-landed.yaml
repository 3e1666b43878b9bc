scenario: an unneeded unclear create that had taken effect is deleted by name, and reported lost when the pod is gone
about: SHRINK-2, GROW-3, END-1; its decision's cause is shrunk
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1], delete: [1]}
- pods: {1: terminating}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
