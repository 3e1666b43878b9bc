scenario: a lower target drains only the idle executors above it, until an adopted one has registered again
about: SHRINK-2
adopt: {"1-1": running, "1-2": running, "1-3": running}
groups: {default: {target: 3, scale_down: idle, idle_timeout: 10s}}
steps:
- engine: {registered: ["1-1", "1-2"], idle: ["1-1", "1-2"]}
- target: {default: 1}
- advance: 1m
- expect: {drain: ["1-1"]}
- engine: {registered: ["1-3"]}
- expect: {drain: ["1-2"]}
