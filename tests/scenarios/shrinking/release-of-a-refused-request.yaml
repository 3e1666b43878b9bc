scenario: a released executor whose create was refused is withdrawn, and its replacement gets the next id
about: SHRINK-2, END-4, FAIL-3; the group stays held for its quota_retry
config: {start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {default: 1}
- expect: {create: [1]}
- engine: {release: [1]}
- expect: {}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: [2]}
