scenario: with engine none and wait_for_ready false, running executors with an outdated template are rolled at once, and pending executors are not
about: ROLL, LIVE-1; on_change, running ones there
config: {engine: none, healthy_after: 10s, start_timeout: never}
adopt: {"1-1": {pending: {labels: {evenkeel.dev/template: "ab"}}}, "1-2": {running: {labels: {evenkeel.dev/template: "ab"}}}, "1-3": running}
groups: {default: {target: 3, roll: {at_once: 5, wait_for_ready: false}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: ["1-2"]}
- pods: {"1-2": gone}
- expect: {lose: {"1-2": rolled}}
- pods: {"1-1": {running: {labels: {evenkeel.dev/template: "ab"}}}}
- expect: {create: [2]}
