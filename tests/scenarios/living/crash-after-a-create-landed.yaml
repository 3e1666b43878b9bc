scenario: the next controller finds and counts a pod whose create response the crashed controller never received
about: LIVE-2, LIVE-1; nothing is doubled, and its number is not used again
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 2}
- expect: {create: [1, 2]}
- crash: {list: {"1-1": pending, "1-2": pending}}
- advance: 10m
- expect: {}
- state: {default: {counting: 2, pending: 2}}
