scenario: a node on which three executors failed while other nodes are healthy gets no new executors for half an hour
about: GROW-7; the fourth is made for others, and so is all that comes until the time is over
config: {avoid_nodes: {after: 3, within: 10m, lasts: 30m}, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: {running: {node: good}}, 2: {running: {node: well}}, 3: {running: {node: bad}}}
- engine: {registered: [1, 2, 3]}
- pods: {3: {failed: {node: bad}}}
- pods: {4: {running: {node: bad}}}
- pods: {4: {failed: {node: bad}}}
- expect_within: {create: [1, 2, 3, 4, 5], avoid: []}
- advance: 1m
- pods: {5: {failed: {node: bad, reason: UnexpectedAdmissionError}}}
- expect_within: {create: [6], avoid: [bad]}
- pods: {6: {running: {node: good}}}
- engine: {registered: [6]}
- advance: 1799999ms
- pods: {6: {failed: {node: good}}}
- expect_within: {create: [7], avoid: [bad]}
- pods: {7: {running: {node: good}}}
- engine: {registered: [7]}
- advance: 1ms
- pods: {7: {failed: {node: good}}}
- expect_within: {create: [8], avoid: []}
