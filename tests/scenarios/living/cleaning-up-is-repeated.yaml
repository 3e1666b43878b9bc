scenario: the cleanup of an earlier incarnation's finished pod is retried until the pod is gone, and its end is reported once
about: LIVE-1, LIVE-2, END-2; and it is no failure of this life
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {delete: {times: 1, with: server_error}}
- crash: {list: {"1-1": {failed: {exit_code: 1}}}}
- expect: {lose: {"1-1": {app_failed: {exit_code: 1}}}, delete: ["1-1"]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-1"]}
- pods: {"1-1": {failed: {exit_code: 1, deleting: true}}}
- pods: {"1-1": gone}
- target: {default: 1}
- advance: 10m
- expect_within: {lose: {}, delete: [], create: [1]}
