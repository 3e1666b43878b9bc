scenario: a release requests a drain and deletes when it is done, and exit code 0 in between completes the drain
about: SHRINK-2 (release), END-1 (exit 0 while draining), END-4; scheduler backend suite (decommission)
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2, 3]}
- expect: {drain: [1, 2], delete: [3]}
- pods: {1: succeeded, 3: gone}
- expect: {lose: {1: released, 3: released}, delete: [1]}
- engine: {release: [2], drained: [2]}
- expect: {delete: [2]}
- pods: {2: {failed: {exit_code: 143, deleting: true}}}
- expect: {lose: {2: released}}
