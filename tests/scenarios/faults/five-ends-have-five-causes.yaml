scenario: drained, killed, shrunk, replaced and lost executors have distinct causes
about: END-1, END-4; fault 100 (nomad#24929, nomad#26929)
config: {drain_timeout: 5m, pending_protection: 0s, start_timeout: never, max_failures: 0, backoff_after: 1}
groups: {default: {target: 4, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- advance: 1h
- expect: {create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- expect: {drain: [1]}
- target: {default: 2}
- engine: {drained: [1], release: [2], kill: [3]}
- pods: {1: gone, 3: gone}
- expect: {delete: [1, 3], drain: [2], lose: {1: rolled, 3: killed}}
- pods: {2: succeeded, 4: {failed: {exit_code: 1, condition: DeletionByTaintManager, ready: false}}}
- expect: {lose: {2: released, 4: node_lost}, delete: [2, 4], create: [6]}
- target: {default: 1}
- expect: {delete: [6]}
- pods: {6: gone}
- expect: {lose: {6: shrunk}}
