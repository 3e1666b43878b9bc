scenario: without roll.every, no executor is ever rolled
about: ROLL; roll plugin suite (rolling is disabled by default)
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {metrics: {1: {tasks: 1000}, 2: {tasks: 9}}}
- wake: never
- advance: 48h
- expect: {}
