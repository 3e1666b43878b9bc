scenario: a shutdown with delete deletes running, young pending and unseen executors at once
about: LIVE-4, END-4; allocator suite (stop deletes the labelled pods); no protection holds then
config: {pending_protection: 60s, drain_timeout: 5m, max_failures: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- shutdown: delete
- expect: {delete: [1, 2, 3]}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: killed, 2: killed, 3: killed}}
