# A load test for the controller: 100,000 executors, of which 1% crash each minute.
#
#   cargo run --profile search -p evenkeel-sim -- run examples/churn.yaml --for 1h
#
# It runs in virtual time and takes a few minutes.
fleet: churn
cluster: fake

config:
  engine: none
  max_failures: 1000000   # high enough that the failures never halt the fleet
  backoff_after: 1000000

groups:
  workers: {target: 100000, image: registry.example/worker:1}

simulation:
  seed: 7
  nodes: 1000
  schedule: 1ms          # a fast scheduler; by default the fake cluster schedules 60 pods a second
  start: 1s
  crash_rate: 1000/min
