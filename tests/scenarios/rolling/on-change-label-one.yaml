scenario: an adopted executor with the template label 1 is outdated
about: ROLL, LIVE-1
adopt: {"1-1": {running: {labels: {evenkeel.dev/template: "1"}}}}
groups: {default: {target: 1}}
steps:
- engine: {registered: ["1-1"]}
- expect: {create: [1]}
