scenario: any nonzero exit code is app_failed with that code, and 0 is completed
about: END-1, END-4. Spark LIFE-12 and LIFE-13; 143 and 137 are codes like any other where there is no deletion timestamp.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 5}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5]}
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 143}}, 3: {failed: {exit_code: 255}}, 4: {running: {main: {exit_code: 137}}}, 5: succeeded}
- expect:
    lose: {1: {app_failed: {exit_code: 1}}, 2: {app_failed: {exit_code: 143}}, 3: {app_failed: {exit_code: 255}}, 4: {app_failed: {exit_code: 137}}, 5: completed}
    delete: [1, 2, 3, 4, 5]
    create: [6, 7, 8, 9, 10]
