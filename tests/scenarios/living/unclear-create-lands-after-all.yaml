scenario: a create that takes effect after the next incarnation's listing had resolved it produces a ghost
about: LIVE-1, GROW-3, SEE-3, SHRINK-3; this controller issued it, so it is not adopted as one of an earlier life
config: {max_failures: 0, start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- lease: lost
- expect: {create: ["1-1"]}
- lease: won
- list: {}
- expect: {create: ["2-1"]}
- pods: {"1-1": running}
- expect: {finding: [ghost_pod], delete: ["1-1"]}
- engine: {registered: ["1-1"]}
- expect: {refuse: ["1-1"]}
- pods: {"1-1": gone}
- expect: {}
- state: {default: {counting: 1}}
