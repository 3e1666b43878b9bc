scenario: a shutdown with creates in flight deletes the resulting pods and creates nothing new
about: LIVE-4, SEE-5, GROW-3; fault 99 (nomad#27175)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- replies: {create: ok}
- shutdown: delete
- expect: {}
- answer: {create: {1: ok}}
- expect: {delete: [1]}
- answer: {create: {2: quota}}
- expect: {}
- pods: {3: running}
- answer: {create: {3: ok}}
- expect: {delete: [3]}
- pods: {1: gone, 3: gone}
- expect: {lose: {1: killed, 3: killed}}
