scenario: the reported exit code is the main container's, regardless of the sidecars' exit codes
about: END-1, SEE-1; lifecycle suite (SPARK-49804), where the first container listed could win
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 42, sidecars: {proxy: {exit_code: 7}}}}}
- expect: {lose: {1: {app_failed: {exit_code: 42}}}, delete: [1], create: [3]}
- pods: {2: {running: {main: {exit_code: 52}, sidecars: {proxy: {exit_code: 0}}}}}
- expect: {lose: {2: {app_failed: {exit_code: 52}}}, delete: [2], create: [4]}
