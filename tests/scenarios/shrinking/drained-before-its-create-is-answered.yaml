scenario: an executor that registered, was released and has drained is deleted as soon as its create returns
about: SHRINK-2, SHRINK-3, SEE-5; one with an unclear create is deleted at once, for its registration has settled that
config: {drain_timeout: 5m}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- engine: {registered: [1, 2]}
- answer: {create: {2: lost}}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {drain: [1, 2]}
- engine: {drained: [1, 2]}
- expect: {delete: [2]}
- answer: {create: {1: ok}}
- expect: {delete: [1]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: released, 2: released}}
