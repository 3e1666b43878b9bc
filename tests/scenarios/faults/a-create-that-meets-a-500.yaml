scenario: a create that gets a server error is retried with the same id after its group's hold, and deletes continue
about: GROW-4 (what one group's creates meet is no trouble of the server), GROW-3; fault 52 (Sail, an error of create is only logged)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: server_error}
- target: {default: 2}
- expect: {create: [2]}
- state: {default: {counting: 2}}
- engine: {kill: [1]}
- expect: {delete: [1]}
- advance: 999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {create: [2, 3]}
- pods: {1: gone, 2: running, 3: running}
- expect: {lose: {1: killed}}
