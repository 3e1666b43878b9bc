scenario: a pod with invalid values in the fleet's labels is a finding, and is never counted or touched
about: SEE-1 (malformed). No id, no parsable id, no group, and a name that is not the one the id gives. Weakness W-32.
config: {max_failures: 100}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1"]}
- pods: {"1-2": {running: {labels: {"evenkeel.dev/executor": null}}}}
- expect: {finding: [malformed_pod]}
- pods: {"1-3": {running: {labels: {"evenkeel.dev/executor": EXECID}}}}
- expect: {finding: [malformed_pod]}
- pods: {"1-4": {running: {labels: {"evenkeel.dev/group": null}}}}
- expect: {finding: [malformed_pod]}
- pods: {"1-5": {running: {labels: {"evenkeel.dev/executor": "1-6"}}}}
- expect: {finding: [malformed_pod]}
- pods: {"1-7": {pending: {labels: {"evenkeel.dev/executor": "1-0x7"}}}}
- expect: {finding: [malformed_pod]}
- pods: {"1-4": {failed: {labels: {"evenkeel.dev/group": null}}}}
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1, pending: 0}}
- advance: 2m
- target: {default: 0}
- shutdown: delete
- expect: {delete: ["1-1"]}
