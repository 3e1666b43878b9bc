scenario: a released executor that is disrupted while draining gets no second drain request, and has cause released if the controller deletes it
about: SPOT, SHRINK-2, END-1; our delete was issued before, by the release
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {drain: [1, 2]}
- disrupt: {1: preempted, 2: preempted}
- expect: {}
- pods: {2: {failed: {exit_code: 143}}}
- expect: {lose: {2: preempted}, delete: [2]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: released}}
