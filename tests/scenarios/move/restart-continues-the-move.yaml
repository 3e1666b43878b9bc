scenario: a new controller removes the displaced worker, not its replacement
about: MOVE, LIVE-2
groups: {default: {target: 1, self_reporting: true}}
service: {}
adopt: {"1-1": {running: {worker: {recorded: busy, displaced: true}}}, "1-2": {running: {worker: {recorded: busy}}}}
steps:
- expect: {drain: ["1-1"]}
