scenario: created pods count before they are seen, so a lagging watch causes neither an extra create nor a delete
about: GROW-1, GROW-5, SEE-5; faults 31 and 92 (kuberay#715, kuberay#704)
config: {pending_protection: 0s, max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 4}
- expect: {create: [3, 4]}
- list: {revision: before 4, pods: {1: running, 2: running}}
- advance: 30s
- expect: {}
- state: {default: {target: 4, counting: 4, running: 2}}
- pods: {3: running, 4: running}
- engine: {registered: [3, 4]}
- advance: 1h
- expect: {}
