scenario: an executor that registers after the shutdown request is refused, and no more creates are sent
about: LIVE-4, SHRINK-3; scheduler backend suite (SPARK-34469), where it is ignored
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running}
- shutdown: delete
- expect: {delete: [1, 2]}
- engine: {registered: [1, 2]}
- expect: {refuse: [1, 2]}
- target: {default: 9}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
