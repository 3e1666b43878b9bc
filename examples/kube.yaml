# A fleet of 500 executors in a Kubernetes cluster, set up and left running:
#
#   evenkeel run examples/kube.yaml --until-converged
#
# The `shutdown` setting decides what happens to the executors when a run ends. With `leave` they keep running, and the
# next run adopts them. To remove them, change it to `delete` and run the command again.
fleet: example
cluster: kube
shutdown: leave

config:
  engine: none        # no engine registers executors: a running executor counts as ready

groups:
  workers:
    target: 500
    image: registry.k8s.io/pause:3.10
    resources: {cpu: 10m, memory: 16Mi}
