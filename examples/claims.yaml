# Executors that each have their own volume and are resized in place:
#
#   evenkeel run examples/claims.yaml
#
# A volume outlives its executor, so the replacement finds its data, such as shuffle files. Claims are created on
# demand, reused, and deleted with the fleet.
#
# On Kubernetes (`--cluster kube`) this needs the verbs list, create, get and delete on persistentvolumeclaims, and
# patch on pods/resize.
fleet: shuffle
cluster: fake
for: 20s

config: {max_failures: 100}

groups:
  workers:
    target: 6
    # A pod template can mount the volume `evenkeel-claim` itself. Here it is mounted in the only container, at
    # `mount_path`.
    image: registry.example/worker:1
    command: [worker, --spill-to, /scratch]
    resources: {cpu: "1", memory: 2Gi}
    claims:
      size: 10Gi
      # storage_class: fast   # if omitted, the cluster's default storage class
      fs_group: 1000      # makes the volume writable if the image does not run as root
      mount_path: /scratch  # the default is /data
      wait: true          # never more claims than the target: an executor waits for a free one
    # The engine reports each executor's usage in the metric `memory`.
    resize: {threshold: 90, percent: 50, max: 8Gi}

simulation:
  seed: 7
  start: 500ms
  crash_rate: 30/min
