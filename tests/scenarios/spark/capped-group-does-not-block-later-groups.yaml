scenario: a group at its cap does not withhold the fleet's last slots from the groups after it
about: GROW-2 (skipping those that may have no more); allocator suite (SPARK-53324)
config: {max_pending: 5, max_failures: 100}
groups: {a: {target: 9, max_pending: 1}, b: {target: 9, max_pending: 2}, c: {target: 9}}
steps:
- expect: {create: {a: [1], b: [2, 3], c: [4, 5]}}
- state: {a: {counting: 1}, b: {counting: 2}, c: {counting: 2}}
