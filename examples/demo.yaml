# The demo: a fleet of 50 executors on the fake cluster, where some crash and a node is lost.
#
#   evenkeel run examples/demo.yaml
#
# The fleet starts, replaces the executors that it loses, and shuts down after 30 seconds.
fleet: demo
cluster: fake
for: 30s

config:
  engine: none        # no engine registers executors: a running executor counts as ready
  healthy_after: 1s
  max_failures: 100

groups:
  small:
    target: 30
    image: registry.example/worker:1
    command: [worker]
    env: {LEVEL: info}
    resources: {cpu: 500m, memory: 1Gi}
  medium:
    target: 15
    image: registry.example/worker:1
    command: [worker]
    resources: {cpu: "1", memory: 4Gi}
  large:
    target: 5
    template:
      metadata:
        labels: {team: demo}
      spec:
        terminationGracePeriodSeconds: 5
        containers:
        - name: worker
          image: registry.example/worker:1
          resources:
            requests: {cpu: "4", memory: 16Gi}
            limits: {memory: 16Gi}

simulation:
  seed: 7
  nodes: 12
  start: 1s
  crash_rate: 10/min
  node_loss: 3/min
  pod_gc: 3s          # a real control plane takes about a minute to collect a lost node's pods
  node_return: 10s
  api_errors: 1
