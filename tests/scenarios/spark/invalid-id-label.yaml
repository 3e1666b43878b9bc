scenario: a pod whose id label is a placeholder, too large, missing or that of another pod is a finding, and not even a shutdown touches it
about: SEE-1 (malformed), LIVE-4; snapshot suite, where the placeholder is skipped and other words end the driver (W-32)
config: {max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {21: {running: {labels: {"evenkeel.dev/executor": EXECID}}}}
- expect: {finding: [malformed_pod]}
- pods: {22: {running: {labels: {"evenkeel.dev/executor": "1-2000000000"}}}}
- expect: {finding: [malformed_pod]}
- pods: {23: {running: {labels: {"evenkeel.dev/executor": null}}}}
- expect: {finding: [malformed_pod]}
- pods: {24: {running: {labels: {"evenkeel.dev/executor": "1-25"}}}}
- expect: {finding: [malformed_pod]}
- state: {default: {target: 1, counting: 1, running: 1}}
- shutdown: delete
- expect: {delete: [1]}
