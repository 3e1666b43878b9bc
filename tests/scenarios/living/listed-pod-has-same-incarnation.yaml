scenario: a pod in the first listing with the same incarnation as the lease raises the incarnation by one
about: LIVE-1, SEE-3; no id is used twice
config: {start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: ["1-1", "1-2"]}
- crash: {list: {"2-1": running}}
- expect: {create: ["3-1"]}
- state: {default: {counting: 2, running: 1}}
