scenario: a kill deletes an unclear create by name and simply drops a refused create, and both are replaced at once
about: GROW-3, END-4, SHRINK-2, FAIL-3
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- engine: {kill: [1]}
- expect: {create: [1, 2], delete: [1]}
- replies: {create: {times: 1, with: quota}}
- target: {default: 2}
- engine: {kill: [3]}
- expect: {create: [3]}
- state: {default: {target: 2, counting: 1, unmet: [quota, waiting_for_schedule]}}
- advance: 10s
- expect: {create: [4]}
