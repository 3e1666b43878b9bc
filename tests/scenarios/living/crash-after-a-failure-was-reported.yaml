scenario: a failure counted before a crash still counts afterwards, and its pod in the listing is not counted again
about: LIVE-2, LIVE-1, FAIL-1; with one failure allowed the second one halts
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: silence}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [3]}
- replies: {delete: ok}
- crash: {list: {"1-1": {failed: {exit_code: 1}}, "1-2": running, "1-3": running}}
- expect: {lose: {"1-1": {app_failed: {exit_code: 1}}}, delete: ["1-1"]}
- engine: {registered: ["1-2", "1-3"]}
- pods: {"1-2": {failed: {exit_code: 1}}}
- expect: {lose: {"1-2": app_failed}, delete: ["1-2"], halt: failure_budget}
- state: {default: {target: 2, counting: 1, unmet: [halted]}}
