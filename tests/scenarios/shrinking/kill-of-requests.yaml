scenario: a killed executor is deleted once its create returns, deleted by name if the create is unclear, and withdrawn if it was refused
about: SHRINK-2, GROW-3, END-4; 4 registers while condemned and is refused
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 4}
- expect: {create: [1, 2, 3, 4]}
- target: {default: 0}
- engine: {kill: [1, 2, 3, 4]}
- engine: {registered: [4]}
- expect: {refuse: [4]}
- answer: {create: {1: ok, 2: quota, 3: timeout}}
- expect: {delete: [1, 3]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- answer: {create: {4: ok}}
- expect: {delete: [4]}
- pods: {4: gone}
- expect: {lose: {4: killed}}
