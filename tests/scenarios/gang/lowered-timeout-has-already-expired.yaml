scenario: a group that has been below its minimum for longer than a lowered minimum_timeout is released immediately
about: GANG. So is one whose time ran out before the engine spoke to a new driver. Until then nothing is due.
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 4m
- groups: {default: {target: 2, minimum: 2, minimum_timeout: 1m}}
- expect: {create: [1, 2]}
- wake: 1ms
- advance: 1ms
- expect: {drain: [1], delete: [2]}
