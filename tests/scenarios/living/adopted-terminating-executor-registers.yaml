scenario: an adopted executor that registers while it is terminating is asked to drain at once
about: LIVE-1, END-1, SHRINK-3; one that does not register is not
config: {start_timeout: never}
groups: {default: {target: 0}}
adopt: {"1-1": terminating, "1-2": terminating}
steps:
- expect: {}
- engine: {registered: ["1-1"]}
- expect: {drain: ["1-1"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {lose: {"1-1": deleted_by_other, "1-2": deleted_by_other}}
