scenario: with replace after_termination, replacements wait for drained and disrupted executors, but a failed executor is replaced at once
about: GROW-1, GROW-2, SPOT; what is seen finished does not wait, though its pod is not yet gone
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 3, replace: after_termination}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [4]}
- engine: {release: [2]}
- disrupt: {3: preempted}
- expect: {drain: [2, 3]}
- state: {default: {counting: 1, unmet: [waiting_for_termination, waiting_for_schedule]}}
- engine: {drained: [2]}
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: released}, create: [5]}
- engine: {drained: [3]}
- pods: {3: gone}
- expect: {delete: [3], lose: {3: preempted}, create: [6]}
