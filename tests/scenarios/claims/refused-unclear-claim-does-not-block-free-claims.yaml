scenario: a claim whose create is unclear and then always refused does not keep executors from using a free claim
about: >
  CLAIM, FAIL-3; its repeats wait for the hold, as creates do. Each that came sooner would make the hold longer, and it would never
  end.
config: {max_failures: 100, quota_retry: 10s, quota_retry_max: 2m}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 2}
- expect: {create_claim: 1}
- replies: {claim: terminating}
- advance: 1s
- expect: {create_claim: 1}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- expect: {lose: {1: app_failed}, delete: [1]}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: [2], reuse_claim: {2: data-1}, create_claim: 1}
