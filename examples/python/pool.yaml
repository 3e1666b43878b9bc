# Local worker processes for pool.py:
#
#   evenkeel run examples/python/pool.yaml --listen 127.0.0.1:7370 --external-engine &
#   python3 examples/python/pool.py
#
# pool.py sets the target, and shuts the fleet down when it has finished.
fleet: pool
cluster: process

groups:
  workers:
    command: [python3, examples/python/pool.py, work]
