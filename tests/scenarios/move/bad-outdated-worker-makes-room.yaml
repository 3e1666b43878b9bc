scenario: a worker of an earlier bad release makes room for the replacement of a displaced one
about: MOVE
groups: {default: {target: 2, self_reporting: true}}
service: {}
adopt:
  "1-1": {running: {labels: {evenkeel.dev/template: "000000000000000a"}, worker: {recorded: busy, displaced: true}}}
  "1-2": {running: {labels: {evenkeel.dev/template: "000000000000000a"}, worker: {recorded: busy}}}
  "1-3": {running: {labels: {evenkeel.dev/template: "000000000000000b"}, worker: {recorded: busy}, ready: false}}
steps:
- expect: {drain: ["1-3"], create: [1]}
- pods: {1: running}
- work: {1: {state: idle}}
- expect: {drain: ["1-1"], create: [2]}
