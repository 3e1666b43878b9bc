scenario: completed, missing and voluntary ends do not exceed a failure budget of zero
about: FAIL-1, END-4, END-3; of executors that had started well
config: {max_failures: 0, backoff_after: 1, missing_tolerance: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 7}
- pods: {2: running, 3: running, 4: running, 5: running, 6: running, 7: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7]}
- expect: {create: [1, 2, 3, 4, 5, 6, 7]}
- target: {default: 0}
- advance: 10s
- list: {2: running, 3: running, 4: running, 5: running, 6: running, 7: running}
- expect: {lose: {1: missing}}
- engine: {release: [2], kill: [3]}
- engine: {drained: [2]}
- pods: {2: gone, 3: gone, 4: {failed: {reason: Preempting}}, 5: {failed: {condition: DeletionByPodGC}}, 6: succeeded, 7: gone}
- expect: {drain: [2], delete: [2, 3, 4, 5, 6], lose: {2: released, 3: killed, 4: preempted, 5: node_lost, 6: completed, 7: deleted_by_other}}
- target: {default: 1}
- expect: {create: [8]}
