scenario: a group grows only after the other groups have had a response to their first create, or after 2 seconds
about: GROW-2; dask-kubernetes#684
groups: {a: {target: 0}, b: {target: 0}, c: {target: 0}}
steps:
- replies: {create: silence}
- target: {a: 3, b: 1}
- expect: {create: {a: [1], b: [4]}}
- answer: {create: {1: ok}}
- expect: {}
- answer: {create: {4: ok}}
- expect: {create: {a: [2, 3]}}
- answer: {create: {2: ok, 3: ok}}
- target: {a: 4, c: 1}
- expect: {create: {c: [6]}}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {create: {a: [5]}}
