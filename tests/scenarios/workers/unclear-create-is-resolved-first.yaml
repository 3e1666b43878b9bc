scenario: a lower target does not delete by name, because that delete could hit a worker that has a task by then
about: WORK, GROW-3
config: {pending_protection: 0}
groups: {default: {target: 0, self_reporting: true}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: idle, reply: stop}}
- expect: {drain: [1]}
