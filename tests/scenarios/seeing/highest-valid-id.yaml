scenario: an id part of exactly 2^30 is valid, and anything larger is malformed
about: SEE-1 (malformed), LIVE-1. The limit itself is allowed; such an executor is adopted, drained and deleted as any other.
config: {max_failures: 100}
groups: {default: {target: 1}}
adopt: {"1-1073741824": running}
steps:
- expect: {}
- state: {default: {counting: 1, running: 1}}
- pods: {"1-1": {running: {labels: {"evenkeel.dev/executor": "1-1073741825"}}}}
- expect: {finding: [malformed_pod]}
- state: {default: {counting: 1, running: 1}}
- engine: {release: ["1-1073741824"]}
- expect: {drain: ["1-1073741824"], create: [1]}
- engine: {drained: ["1-1073741824"]}
- expect: {delete: ["1-1073741824"]}
