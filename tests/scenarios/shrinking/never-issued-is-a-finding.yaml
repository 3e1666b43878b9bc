scenario: a registration with an id that was never issued is refused and is a finding
about: SHRINK-3; of this incarnation, and of one that is yet to come
config: {max_failures: 10}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- engine: {registered: [2]}
- expect: {refuse: [2], finding: [unknown_executor]}
- engine: {registered: ["4-1"]}
- expect: {refuse: ["4-1"], finding: [unknown_executor]}
- engine: {registered: [1]}
- expect: {}
- state: {default: {counting: 1}}
