scenario: an executor that registers after its deletion was decided and before the delete returned is refused
about: SHRINK-3, SHRINK-1, END-1; fault 5 (SPARK-29950)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: pending}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- answer: {delete: {1: ok}}
- pods: {1: {terminating: {grace: 30s}}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
