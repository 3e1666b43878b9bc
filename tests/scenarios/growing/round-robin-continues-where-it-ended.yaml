scenario: slots that free up one at a time rotate among the groups, so a group that loses its executors at once starves no other
about: GROW-2. Faults 82 and 94, Spark W-12. Found by seed 43940, where a broken group without backoff got every place.
config: {max_in_flight: 1, max_failures: 100, backoff_after: 100}
groups: {a: {target: 0}, b: {target: 0}, c: {target: 0}}
steps:
- replies: {create: silence}
- target: {a: 2, b: 2, c: 1}
- expect: {create: {a: [1]}}
- answer: {create: {1: ok}}
- expect: {create: {b: [2]}}
- pods: {1: failed}
- expect: {lose: {1: app_failed}, delete: [1]}
- answer: {create: {2: ok}}
- expect: {create: {c: [3]}}
- answer: {create: {3: ok}}
- expect: {create: {a: [4]}}
- answer: {create: {4: ok}}
- expect: {create: {b: [5]}}
- answer: {create: {5: ok}}
- expect: {create: {a: [6]}}
