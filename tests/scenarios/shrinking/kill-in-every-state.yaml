scenario: a kill deletes the executor at once in any state, without a drain
about: SHRINK-2, END-4; running, registered, pending, created, unknown, and none of them is a failure
config: {max_failures: 0, start_timeout: never, register_timeout: never}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: {pending: {on_node: false}}, 5: running}
- pods: {5: unknown}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {kill: [1, 2, 3, 4, 5]}
- expect: {delete: [1, 2, 3, 4, 5]}
- engine: {kill: [1, 2, 3, 4, 5]}
- expect: {}
- pods: {1: terminating, 2: terminating, 3: gone, 4: gone, 5: gone}
- pods: {1: {failed: {exit_code: 137, deleting: true}}, 2: gone}
- expect: {lose: {1: killed, 2: killed, 3: killed, 4: killed, 5: killed}}
- pods: {1: gone}
- expect: {}
