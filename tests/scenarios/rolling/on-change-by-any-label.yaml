scenario: an adopted executor whose template label is any text other than the group's hash is rolled at once
about: ROLL, LIVE-1
adopt: {"1-1": {running: {labels: {evenkeel.dev/template: "old"}}}}
groups: {default: {target: 1}}
steps:
- engine: {registered: ["1-1"]}
- expect: {create: [1]}
