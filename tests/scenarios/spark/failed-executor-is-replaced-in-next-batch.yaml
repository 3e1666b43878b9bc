scenario: an executor that fails at once is replaced in the next batch, because the current batch is used up
about: GROW-4 (ramp fixed), END-1, END-2; allocator suite, as in Spark
config: {ramp: {fixed: {size: 5, every: 1s}}, max_failures: 100}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods: {5: {failed: {exit_code: 1}}}
- expect: {lose: {5: {app_failed: {exit_code: 1}}}, delete: [5]}
- pods: {5: gone}
- state: {default: {target: 5, counting: 4, running: 4, unmet: [ramp]}}
- wake: 1s
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [6]}
