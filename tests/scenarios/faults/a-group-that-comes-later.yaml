scenario: a group that the engine adds later gets its executors like any other group
about: GROW-1, GROW-2; faults 40 and 41
config: {max_failures: 100}
groups: {m: {target: 1}}
steps:
- expect: {create: {m: [1]}}
- target: {a: 1, z: 1, m: 2}
- expect: {create: {a: [2], m: [3], z: [4]}}
- remove_group: z
- expect: {delete: [4]}
- pods: {4: gone}
- expect: {lose: {4: released}}
