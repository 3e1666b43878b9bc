scenario: a crash does not change the size of the failure budget
about: FAIL-1, LIVE-2; 2 x 4 = 8 failures are allowed
config: {pending_protection: 0s}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods: {1: failed, 2: failed, 3: failed}
- target: {default: 1}
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7]}
- crash: {list: {"1-4": running}}
- engine: {registered: ["1-4"]}
- pods: {"1-4": failed}
- expect: {lose: {"1-4": app_failed}, delete: ["1-4"], create: ["2-1"]}
