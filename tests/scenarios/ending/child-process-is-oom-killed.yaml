scenario: the main process determines the cause, regardless of what happened to its children
about: END-1; OOMKilled stands there for a child, too. 1 went on and ended well, 2 failed for it
config: {max_failures: 5}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {succeeded: {main: {exit_code: 0, reason: OOMKilled}}}, 2: {failed: {main: {exit_code: 5, reason: OOMKilled}}}}
- expect: {lose: {1: completed, 2: oom_killed}, delete: [1, 2], create: [3, 4]}
