# One user's pod. A notebook platform would create these: give each user a service account, and mount the volume `pool`.
#
#   from dask_evenkeel import EvenkeelCluster, Pool
#   pool = Pool("https://driver.pool.svc:7370", group="dask", token_file="/var/run/secrets/evenkeel/token")
#   cluster = EvenkeelCluster(2, pool=pool)
#
#   pyspark --master spark+evenkeel://pool/https://driver.pool.svc:7370 --jars /opt/spark/evenkeel-spark.jar \
#     --conf spark.evenkeel.pool.group=spark --conf spark.evenkeel.pool.token.file=/var/run/secrets/evenkeel/token
apiVersion: v1
kind: ServiceAccount
metadata: {name: ada, namespace: notebooks}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Pod
metadata: {name: ada, namespace: notebooks}
spec:
  serviceAccountName: ada
  containers:
  - name: notebook
    image: registry.example/dask:1      # the same versions as the executors, and the evenkeel command
    command: [sleep, infinity]
    env:
    - {name: EVENKEEL_CA_FILE, value: /var/run/secrets/evenkeel/ca.crt}
    - name: SPARK_LOCAL_HOSTNAME      # executors cannot resolve the pod's name
      valueFrom: {fieldRef: {fieldPath: status.podIP}}
    volumeMounts:
    - {name: pool, mountPath: /var/run/secrets/evenkeel, readOnly: true}
  volumes:
  - name: pool
    projected:
      sources:
      - serviceAccountToken: {audience: evenkeel, path: token}    # not valid for the API server
      - configMap: {name: pool-ca}
