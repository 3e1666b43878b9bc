scenario: slots that a group cannot use because of its own cap go to the next group in the same rounds
about: GROW-2; the fleet's cap of 6 over a group capped at 1, one that is held and one that is free
config: {max_pending: 6, quota_retry: 10s, max_failures: 100}
groups: {a: {target: 4, max_pending: 1}, b: {target: 0}, c: {target: 9}}
steps:
- expect: {create: {a: [1], c: [2, 3, 4, 5, 6]}}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5, 6]}
- expect: {create: {a: [7], c: [8, 9, 10, 11]}}
- replies: {create: {times: 1, with: quota}}
- target: {b: 3}
- expect: {create: {b: [12]}}
- state: {b: {counting: 1, unmet: [quota]}}
- pods: {8: running, 9: running}
- engine: {registered: [8, 9]}
- expect: {}
