scenario: an event for a known pod replaces its known state, and an event for an id that was never issued is a finding
about: SEE-2, SEE-3, SHRINK-3; snapshot suite (updates add new pods and edit old ones), Spark counts whatever carries an id
config: {max_failures: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- state: {default: {counting: 2, pending: 2, running: 0}}
- pods: {2: running}
- state: {default: {counting: 2, pending: 1, running: 1}}
- pods: {9: running}
- expect: {finding: [unknown_executor]}
- state: {default: {counting: 2, pending: 1, running: 1}}
- engine: {registered: [9]}
- expect: {refuse: [9]}
- suspend: true
- expect: {delete: [1], drain: [2]}
