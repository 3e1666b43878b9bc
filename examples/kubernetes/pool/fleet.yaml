# The pool. Remove the group that you don't need. Both images must run as a numeric user other than root.
fleet: warm
cluster: kube
shutdown: leave                             # hired executors survive a restart of the driver

config:
  owner: {kind: Deployment, name: driver}   # Kubernetes deletes the executors with this Deployment

groups:
  dask:
    pool: true
    pool_size: {waiting: 2, max: 50}
    max_hire: 8h
    template:
      spec:
        serviceAccountName: executor
        securityContext: &pod-security
          runAsNonRoot: true
          seccompProfile: {type: RuntimeDefault}
        containers:
        - name: executor
          image: registry.example/dask:1    # Python with dask-evenkeel
          command: [python, -m, dask_evenkeel.standby]
          resources:
            requests: {cpu: 100m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext: &container-security
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
  spark:
    pool: true
    pool_size: {waiting: 1, max: 20}
    max_hire: 8h
    template:
      spec:
        serviceAccountName: executor
        securityContext: *pod-security
        containers:
        - name: executor
          image: registry.example/spark:1   # Spark with Python and the plug-in's jar
          command: [/opt/spark/bin/spark-submit, --driver-memory, 1g, /opt/spark/evenkeel-spark.jar]
          resources:
            requests: {cpu: 100m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext: *container-security
