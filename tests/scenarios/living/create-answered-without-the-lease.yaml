scenario: a create that succeeds while the lease is lost counts as created, and is reported lost if the next listing lacks it
about: LIVE-1, GROW-5; 2 is shown and counts on
config: {max_failures: 10, backoff_after: 100, start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: ["1-1", "1-2"]}
- lease: lost
- replies: {create: ok}
- answer: {create: {1: ok, 2: ok}}
- expect: {}
- state: {default: {counting: 2}}
- lease: won
- list: {"1-2": pending}
- expect: {lose: {"1-1": vanished}, create: ["2-1"]}
