# The quota of each namespace. It covers every kind that Evenkeel creates, except for Events, which Kubernetes does not count.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: locked-down
spec:
  hard:
    count/pods: 1000
    count/secrets: 1000
    count/persistentvolumeclaims: 100
    count/leases.coordination.k8s.io: 20
    count/jobs.batch: 10
    count/poddisruptionbudgets.policy: 20
    requests.cpu: 100
    requests.memory: 10Ti
    requests.storage: 100Gi
    limits.memory: 10Ti
