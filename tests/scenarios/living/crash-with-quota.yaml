scenario: after a crash, a create that the quota refused is sent with a new id, and its old id is never used
about: LIVE-2, FAIL-3; the hold is not remembered, a try is made at once
config: {start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 1}
- expect: {create: [1]}
- crash: {list: {}}
- expect: {create: ["2-1"]}
- replies: {create: ok}
- advance: 10s
- expect: {create: ["2-1"]}
- state: {default: {counting: 1}}
