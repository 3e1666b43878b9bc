scenario: an impossibly large target is a finding, and as many executors are created as the limits allow
about: GROW-2, GROW-4 (ramp fixed); faults 63 and 98 (absurd config)
config: {ramp: {fixed: {size: 2, every: 1s}}, max_failures: 100}
groups: {default: {target: 0}}
steps:
- target: {default: 18446744073709551615}
- expect: {create: [1, 2], finding: [target_too_large]}
- advance: 1s
- expect: {create: [3, 4]}
- target: {default: 4}
- advance: 1m
- expect: {}
- state: {default: {target: 4, counting: 4}}
