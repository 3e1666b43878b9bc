scenario: a new controller continues the drain that a pod records, instead of stopping another worker
about: SERVICE, LIVE-2
groups: {default: {target: 1, self_reporting: true}}
service: {}
adopt: {"1-1": {running: {worker: {recorded: draining}}}, "1-2": {running: {worker: {recorded: busy}}}}
steps:
- expect: {drain: ["1-1"]}
- work: {"1-1": {state: busy, reply: stop}, "1-2": {state: busy, reply: continue}}
