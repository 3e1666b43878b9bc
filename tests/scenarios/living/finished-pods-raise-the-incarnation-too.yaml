scenario: a finished pod of a higher incarnation in the first listing raises the incarnation, and a malformed pod does not
about: LIVE-1, SEE-1
config: {start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: ["1-1"]}
- crash: {list: {"4-7": {failed: {exit_code: 1}}}}
- expect: {lose: {"4-7": {app_failed: {exit_code: 1}}}, create: ["5-1"], delete: ["4-7"]}
- pods: {"4-7": gone}
- crash: {list: {"5-1": running, "9-9": {running: {labels: {"evenkeel.dev/group": ""}}}}}
- expect: {finding: [malformed_pod]}
- target: {default: 2}
- expect: {create: ["6-1"]}
