scenario: a successful create is closed, so its pod may be deleted before it has been seen
about: SEE-5, END-1. The answer carries the object; the delete goes by its UID, and the end is ours.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- engine: {kill: [1]}
- expect: {create: [1, 2]}
- answer: {create: {1: ok}}
- expect: {delete: [1]}
- list: {}
- expect: {lose: {1: killed}}
- state: {default: {counting: 1, in_flight: 1}}
