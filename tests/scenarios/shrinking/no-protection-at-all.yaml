scenario: with pending_protection 0, a pod can be a victim as soon as it is created, but not before
about: SHRINK-1; a zero time means at once
config: {pending_protection: 0s, start_timeout: 10m}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1]}
- answer: {create: {1: ok}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
