scenario: a finished pod that leaves the watch without a deletion timestamp is not treated as having lost its label
about: SEE-4, END-1. A kept one leaves like that, and so may any that is finished; one finding is for unfinished ones only.
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, label: [1], create: [2]}
- pods: {1: {failed: {exit_code: 1, labels: {"evenkeel.dev/fleet": null}}}}
- expect: {}
- engine: {registered: [1]}
- expect: {refuse: [1]}
