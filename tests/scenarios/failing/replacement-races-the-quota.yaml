scenario: a replacement that is refused before the quota's usage has dropped is retried after a second
about: FAIL-3. The group sends nothing else meanwhile.
config: {quota_retry: 2m, quota_retry_max: 2m}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: {times: 1, with: quota}}
- pods: {1: gone}
- target: {default: 2}
- expect: {lose: {1: deleted_by_other}, create: [1, 2]}
- advance: 1s
- expect: {create: [2, 3]}
