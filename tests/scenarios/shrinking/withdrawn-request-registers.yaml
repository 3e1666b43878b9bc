scenario: an executor whose create was withdrawn is refused if it registers anyway
about: SHRINK-3, END-4; the id was given out, so it is no finding
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- state: {default: {counting: 0, unmet: []}}
