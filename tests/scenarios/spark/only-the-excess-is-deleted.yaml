scenario: of five candidates only the excess is deleted, youngest first, and highest id first on a tie
about: SHRINK-1 (excess, order); allocator suite (SPARK-28487), where the order is nobody's
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2}}
steps:
- advance: 10s
- target: {default: 4}
- advance: 10s
- target: {default: 5}
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending}
- advance: 60s
- target: {default: 4}
- expect: {delete: [5]}
- target: {default: 2}
- expect: {delete: [3, 4]}
- target: {default: 1}
- expect: {delete: [2]}
- pods: {2: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 4: shrunk, 5: shrunk}}
