scenario: the next controller continues a release and a kill
about: LIVE-2, SHRINK-2
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {release: [1]}
- engine: {kill: [2]}
- expect: {drain: [1], delete: [2], create: [4, 5]}
- crash: {list: {"1-1": running, "1-2": running, "1-3": running, "1-4": running, "1-5": running}}
- expect: {drain: ["1-1"], delete: ["1-2"]}
- state: {default: {target: 3, counting: 3}}
