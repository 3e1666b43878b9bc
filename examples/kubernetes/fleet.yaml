# The fleet that the driver in this directory manages.
fleet: workers
cluster: kube
# A driver that is replaced leaves its executors to the next one, which adopts them.
shutdown: leave

config:
  engine: none                              # no engine registers executors: a running executor counts as ready
  owner: {kind: Deployment, name: driver}   # Kubernetes deletes the executors with this Deployment

groups:
  workers:
    target: 3
    image: registry.k8s.io/pause:3.10
    restricted: true                        # for images that do not need root; omit it for others
    resources: {cpu: 10m, memory: 16Mi}
