scenario: with before_loss false, a killed executor is replaced at once, and only disrupted executors, including pending ones, are waited for
about: SPOT, GROW-1; replace at_once
groups: {default: {target: 3, before_loss: false}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: pending, 3: running}
- engine: {registered: [1, 3]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [4]}
- disrupt: {2: evicted}
- expect: {delete: [2]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- pods: {2: gone}
- expect: {lose: {2: evicted}, create: [5]}
