scenario: a released executor that is neither registered nor running is deleted at once, even if it is protected
about: SHRINK-2, END-4; the target stays, so another one is made
config: {pending_protection: 60s, start_timeout: never}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {pending: {on_node: true}}, 2: {pending: {on_node: false}}}
- engine: {release: [1, 2, 3]}
- expect: {delete: [1, 2, 3], create: [4, 5, 6]}
- pods: {1: terminating, 2: gone, 3: gone}
- expect: {lose: {2: released, 3: released}}
- pods: {1: gone}
- expect: {lose: {1: released}}
