scenario: a victim whose delete returns NotFound is gone, and is reported lost at once
about: SHRINK-1, END-2; NotFound counts as seeing it
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- replies: {delete: {times: 1, with: not_found}}
- target: {default: 0}
- expect: {delete: [1], lose: {1: shrunk}}
- pods: {1: gone}
- expect: {}
