scenario: with before_loss false, a disrupted executor keeps its slot until it is gone, and a killed executor does not
about: GROW-1, SPOT; replace is at_once
config: {max_failures: 100}
groups: {default: {target: 2, before_loss: false}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- disrupt: {1: evicted}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, running: 2, unmet: [waiting_for_termination]}}
- engine: {kill: [2]}
- expect: {delete: [2], create: [3]}
- pods: {2: gone}
- expect: {lose: {2: killed}}
- engine: {drained: [1]}
- pods: {1: terminating}
- expect: {delete: [1]}
- state: {default: {counting: 1, unmet: [waiting_for_termination, waiting_for_schedule]}}
- pods: {1: gone}
- expect: {lose: {1: evicted}, create: [4]}
