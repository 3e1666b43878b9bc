scenario: after the lease was lost and reacquired, a late copy of an earlier create is still recognized as a ghost
about: SEE-3, LIVE-1. An id that this controller issued in whatever incarnation, and that has ended, is not adopted.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], kill: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: killed}, create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- lease: lost
- lease: won
- list: {"1-2": running}
- expect: {}
- pods: {"1-1": {running: {uid: other}}}
- expect: {delete: ["1-1"], finding: [ghost_pod]}
- engine: {registered: ["1-1"]}
- expect: {refuse: ["1-1"]}
- state: {default: {target: 1, counting: 1, running: 1}}
