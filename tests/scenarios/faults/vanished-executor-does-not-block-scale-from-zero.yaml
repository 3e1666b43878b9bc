scenario: a registered executor that vanished while the target was 0 does not count toward a later target
about: GROW-5, GROW-1; fault 2 (SPARK-52589)
config: {max_failures: 100, backoff_after: 100, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- engine: {registered: [1]}
- target: {default: 0}
- expect: {}
- list: {}
- expect: {lose: {1: vanished}}
- target: {default: 1}
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- state: {default: {target: 1, counting: 1, running: 1, unmet: []}}
