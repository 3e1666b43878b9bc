scenario: an idle report that a later request has overtaken is ignored
about: WORK
groups: {default: {target: 1, self_reporting: true}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy, seq: 2, reply: continue}}
- target: {default: 0}
- work: {1: {state: idle, seq: 1, reply: continue}}
- expect: {}
- work: {1: {state: idle, seq: 3, reply: stop}}
- expect: {drain: [1]}
