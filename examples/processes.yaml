# Three workers that run as local processes:
#
#   evenkeel run examples/processes.yaml
#
# Kill them (`pkill -f 'sleep 864'`), and they are replaced. Kill the driver (`kill -9`), and the workers keep running
# for 2 minutes, in which a restarted driver adopts them. Their output is in ~/.local/state/evenkeel/laptop/pods.
fleet: laptop
cluster: process

config:
  engine: none   # no engine registers executors: a running executor counts as ready

groups:
  workers:
    target: 3
    command: [sh, -c, "echo worker $(EVENKEEL_EXECUTOR_ID) works; exec sleep 86400"]
