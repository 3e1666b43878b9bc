scenario: the first listing adopts live pods in any phase, and reports and cleans up finished pods
about: LIVE-1, SEE-1, END-2; a finished pod that is being deleted already is left to go
config: {max_failures: 0, backoff_after: 1, start_timeout: never, register_timeout: never}
groups: {default: {target: 4}}
adopt: {"1-1": pending, "1-2": running, "1-3": unknown, "1-4": terminating, "1-5": {failed: {exit_code: 1}}, "1-6": succeeded, "1-7": {failed: {exit_code: 1, deleting: true}}}
steps:
- expect: {lose: {"1-5": {app_failed: {exit_code: 1}}, "1-6": completed}, delete: ["1-5", "1-6"], create: [1]}
- state: {default: {target: 4, counting: 4, running: 1}}
- pods: {"1-4": gone, "1-5": gone, "1-6": gone, "1-7": gone}
- expect: {lose: {"1-4": deleted_by_other}}
- advance: 1h
- expect: {}
- state: {default: {target: 4, counting: 4}}
