scenario: an executor killed on request keeps the cause killed, regardless of its pod's later status
about: END-1, END-4, SHRINK-2. Fault 25 (SPARK-58908); the exit code 137 of a terminating pod makes no failure of it.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {default: 1}
- engine: {kill: [2, 3]}
- pods: {2: terminating, 3: {failed: {exit_code: 137, deleting: true}}}
- pods: {2: {failed: {exit_code: 137, deleting: true}}}
- pods: {2: gone, 3: gone}
- expect: {delete: [2, 3], lose: {2: killed, 3: killed}}
