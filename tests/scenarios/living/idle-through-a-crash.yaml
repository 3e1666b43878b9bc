scenario: a crash discards idle times, and the idle timeout restarts when the engine reports the executor idle again
about: LIVE-2, SHRINK-2; the engine's facts are the engine's to repeat
config: {drain_timeout: 5m, register_timeout: never}
groups: {default: {target: 1, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- target: {default: 0}
- advance: 59s
- crash: {list: {"1-1": running}}
- advance: 10m
- expect: {}
- engine: {registered: ["1-1"], idle: ["1-1"]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: ["1-1"]}
