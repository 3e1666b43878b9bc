scenario: each group rolls on its own schedule, and a group without roll.every never rolls
about: ROLL; per group
groups:
  a: {target: 1, roll: {every: 1h}}
  b: {target: 1, roll: {every: 90m}}
  c: {target: 1}
steps:
- expect: {create: {a: [1], b: [2], c: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 1h
- expect: {create: {a: [4]}}
- pods: {4: running}
- engine: {registered: [4], drained: [1]}
- pods: {1: gone}
- expect: {drain: [1], delete: [1], lose: {1: rolled}}
- advance: 30m
- expect: {create: {b: [5]}}
- state: {a: {counting: 1}, b: {counting: 2}, c: {counting: 1}}
