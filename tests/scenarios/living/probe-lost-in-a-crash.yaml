scenario: a probe that is not found after a crash does not change the backoff, and the next probe waits twice as long
about: LIVE-2, FAIL-2; two waits of 30 s since the last probe was asked for
config: {max_failures: 100, backoff_after: 1, backoff_first: 30s, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- expect: {lose: {1: app_failed}, delete: [1]}
- replies: {create: silence}
- advance: 30s
- expect: {create: [2]}
- replies: {create: ok}
- advance: 10s
- target: {default: 1}
- crash: {list: {}}
- expect: {}
- advance: 49999ms
- expect: {}
- advance: 1ms
- expect: {create: ["2-1"]}
