scenario: the window grows with each definite response, including a taken name, but never above max_in_flight
about: GROW-4, FAIL-3
config: {max_in_flight: 9, max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 40}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- answer: {create: {1: exists_other}}
- expect: {lose: {1: create_rejected}, create: [9, 10], finding: [name_taken]}
- answer: {create: {2: ok}}
- expect: {create: [11]}
- answer: {create: {3: ok, 4: ok}}
- expect: {create: [12, 13]}
- state: {default: {in_flight: 9}}
