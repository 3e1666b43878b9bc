scenario: a live pod whose fleet label is removed is reported lost, is a finding, and is deleted by name and replaced
about: SEE-4 (strayed_pod), END-1; faults 64 and 96 (duckgres#682, karpenter#1293)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {running: {labels: {"evenkeel.dev/fleet": null}}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [strayed_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {2: running}
- engine: {registered: [2]}
- state: {default: {target: 1, counting: 1, running: 1}}
