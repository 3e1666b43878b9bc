# Executors on spot nodes, with a fallback to on-demand nodes while no spot nodes are available:
#
#   evenkeel run --cluster kube examples/spot.yaml
#
# The labels are Karpenter's. Other clusters have their own, such as cloud.google.com/gke-spot: "true".
fleet: nightly
cluster: kube

groups:
  workers:
    target: 20
    image: registry.example/worker:1
    resources: {cpu: "2", memory: 8Gi}
    node_selector: {karpenter.sh/capacity-type: spot}
    fallbacks:
      - after: 2m         # after being unschedulable for this long, or preempted repeatedly
        node_selector: {karpenter.sh/capacity-type: on-demand}
    replace_fallbacks: true  # move back to spot nodes when they are available again…
    roll: {max_surge: 4}     # …four executors at a time
    minimum: 8            # gang size: with fewer executors, release all and retry later
    minimum_timeout: 15m
