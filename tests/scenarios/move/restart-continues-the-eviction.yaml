scenario: a new controller drains the worker that was evicted while no controller ran
about: MOVE, LIVE-2
groups: {default: {target: 1, self_reporting: true}}
service: {}
adopt: {"1-1": {running: {worker: {recorded: busy, evicted: true}}}, "1-2": {running: {worker: {recorded: idle}}}}
steps:
- expect: {drain: ["1-1"]}
