scenario: an executor whose program never started is start_failed
about: >
  END-1; 1 has a command that the image lacks, 2 an init container that failed, 3 a postStart hook that failed: it was killed before
  it ran. The exit codes are not the program's
config: {max_failures: 5, backoff_after: 9}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods:
    1: {failed: {exit_code: 128, reason: StartError, message: 'exec: "no-such-program": executable file not found in $PATH'}}
    2: {failed: {exit_code: 2, reason: "Init:Error", message: no such table}}
    3: {failed: {exit_code: 137}}
- expect:
    lose: {1: {start_failed: {reason: StartError}}, 2: {start_failed: {reason: "Init:Error"}}, 3: {start_failed: {reason: killed}}}
    delete: [1, 2, 3]
    create: [4, 5, 6]
