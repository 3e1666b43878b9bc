scenario: kills, releases and withdrawals are neither limited by max_deletes nor counted toward it
about: SHRINK-5, SHRINK-2, END-4; the one deletion that is allowed goes to the excess
config: {max_deletes: {size: 1, every: 1h}, pending_protection: 0s, start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: pending, 5: pending}
- engine: {registered: [1, 2, 3]}
- replies: {create: quota}
- target: {default: 7}
- expect: {create: [6, 7]}
- target: {default: 0}
- expect: {delete: [5]}
- engine: {kill: [1, 2], release: [3, 4]}
- expect: {delete: [1, 2, 4], drain: [3]}
- engine: {drained: [3]}
- expect: {delete: [3]}
