scenario: an executor that registered before its pod was seen running does not mask another executor that has not registered
about: GROW-1, GROW-2; why the fleet is not at rest, per group
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: pending, 2: running}
- engine: {registered: [1]}
- state: {default: {target: 2, counting: 2, running: 1, unmet: [waiting_for_registration]}}
- engine: {registered: [2]}
- state: {default: {unmet: []}}
