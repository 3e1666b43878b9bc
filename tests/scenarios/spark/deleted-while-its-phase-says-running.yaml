scenario: a pod force-deleted in phase Running is reported lost at that event, not at the next listing
about: END-1, GROW-5, END-4; watch suite, W-14, Spark keeps it until the next full list; fault 66
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {gone: {grace: 0s}}}
- expect: {lose: {1: deleted_by_other}, create: [2]}
