scenario: with keep_finished, a finished pod in the first listing is reported lost and labeled
about: LIVE-1, END-2; a refusal meets it when it registers
config: {keep_finished: true, max_failures: 0}
groups: {default: {target: 1}}
adopt: {"1-1": succeeded, "1-2": running, "1-3": {failed: {exit_code: 1}}}
steps:
- expect: {lose: {"1-1": completed, "1-3": {app_failed: {exit_code: 1}}}, label: ["1-1", "1-3"]}
- engine: {registered: ["1-1"]}
- expect: {refuse: ["1-1"]}
- pods: {"1-1": gone, "1-3": gone}
- expect: {}
- state: {default: {counting: 1}}
