scenario: after an executor runs out of memory, all new executors get more, up to the max, and running executors are unchanged
about: MORE. 2 fails by itself, and its replacement needs the memory too; at the most there is nothing left to give.
config: {max_failures: 100}
groups: {default: {target: 2, resources: {memory: 1Gi}, more_memory: {factor: 1.5, max: 2Gi}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: oom_killed}, delete: [1], create: [3], more_memory: {3: 1536Mi}}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], create: [4], more_memory: {4: 1536Mi}}
- pods: {2: gone, 4: running}
- engine: {registered: [4]}
- pods: {3: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {3: oom_killed}, delete: [3], create: [5], more_memory: {5: 2Gi}}
- pods: {3: gone, 5: running}
- engine: {registered: [5]}
- pods: {5: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {5: oom_killed}, delete: [5], create: [6], more_memory: {6: 2Gi}}
