scenario: a group falls back when the probes of its backoff are preempted, even if they are more than backoff_window apart
about: NEXT, FAIL-2
config: {backoff_after: 1, backoff_window: 1m, backoff_first: 2m, backoff_max: 2m, max_failures: 100}
groups: {default: {target: 1, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- advance: 2m
- expect_within: {create: [1, 2], fallback: {}}
- pods: {2: pending}
- disrupt: {2: preempted}
- pods: {2: gone}
- advance: 2m
- expect_within: {create: [3], fallback: {}}
- pods: {3: pending}
- advance: 1s
- disrupt: {3: preempted}
- pods: {3: gone}
- advance: 119s
- expect_within: {create: [4], fallback: {4: 1}}
