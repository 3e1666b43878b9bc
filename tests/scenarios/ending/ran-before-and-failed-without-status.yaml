scenario: a pod that ran and then failed without any container status is not start_failed
about: END-1. It had registered long before.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {reason: ProviderFailed}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
