scenario: the kubelet uses one condition for three different termination reasons
about: END-1; the pod's own reason tells them apart, or the condition's message where the pod ended with 0
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods:
    1: {failed: {exit_code: 143, condition: TerminationByKubelet, reason: Terminated}}
    2: {failed: {exit_code: 143, condition: TerminationByKubelet, reason: Preempting}}
    3: {failed: {exit_code: 137, condition: TerminationByKubelet, reason: Evicted}}
    4: {succeeded: {condition: TerminationByKubelet, message: Pod was terminated in response to imminent node shutdown.}}
- expect: {lose: {1: node_lost, 2: preempted, 3: evicted, 4: node_lost}, delete: [1, 2, 3, 4], create: [5, 6, 7, 8]}
