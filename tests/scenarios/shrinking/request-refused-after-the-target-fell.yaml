scenario: a create in flight is not a victim, but is withdrawn if it is refused while it is excess
about: SHRINK-2, END-4; one of three is in excess, and it is the refused one that goes, not the made ones
config: {pending_protection: 0s, start_timeout: never, register_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- target: {default: 2}
- expect: {}
- answer: {create: {1: quota}}
- expect: {}
- answer: {create: {2: ok, 3: ok}}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: [waiting_for_schedule]}}
