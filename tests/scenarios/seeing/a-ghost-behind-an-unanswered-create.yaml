scenario: a ghost whose create never got a response is deleted after stuck_after at the latest
about: SEE-3, SEE-5, END-3. The executor was told missing before its pod appeared.
config: {missing_tolerance: 20s, stuck_after: 1m, max_failures: 0, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: silence}}
- target: {default: 1}
- engine: {registered: [1]}
- advance: 20s
- expect: {create: [1]}
- list: {}
- expect: {lose: {1: missing}, create: [2]}
- pods: {1: running, 2: running}
- engine: {registered: [2]}
- advance: 40s
- list: {1: running, 2: running}
- expect_within: {delete: [1]}
