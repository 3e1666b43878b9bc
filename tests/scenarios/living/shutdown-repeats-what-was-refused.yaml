scenario: a shutdown eventually deletes a finished pod whose earlier delete was refused
about: LIVE-4, END-2; it was told before and is not told again
config: {max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- replies: {delete: {times: 1, with: forbidden}}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2], finding: [refused]}
- shutdown: delete
- expect: {delete: [2]}
- advance: 10s
- expect: {delete: [1]}
- pods: {1: gone, 2: gone}
- expect: {lose: {2: killed}}
