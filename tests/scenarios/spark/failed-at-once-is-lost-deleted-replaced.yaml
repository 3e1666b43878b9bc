scenario: every kind of end is reported once with its cause, and the executor is cleaned up and replaced
about: END-1, END-2, END-4, GROW-1; lifecycle suite, where a deleted one is the only one not charged
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods: {1: {failed: {exit_code: 1, message: "out of luck"}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [5]}
- pods: {2: succeeded}
- expect: {lose: {2: completed}, delete: [2], create: [6]}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}, create: [7]}
- pods: {4: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {4: oom_killed}, delete: [4], create: [8]}
