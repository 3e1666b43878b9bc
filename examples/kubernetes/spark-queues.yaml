# Kueue's queues for Spark applications with dynamic allocation. See docs/spark/kueue.md.
#
#   kubectl apply -n NAMESPACE -f examples/kubernetes/spark-queues.yaml
#
# Apply the file in each namespace that runs Spark. All of them share the two quotas.
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata:
  name: spark
---
# This quota limits how many applications run at once. Kueue preempts no driver.
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: spark-drivers
spec:
  namespaceSelector: {}
  resourceGroups:
  - coveredResources: [cpu, memory]
    flavors:
    - name: spark
      resources:
      - {name: cpu, nominalQuota: 8}
      - {name: memory, nominalQuota: 32Gi}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: spark-executors
spec:
  namespaceSelector: {}
  preemption:
    withinClusterQueue: LowerPriority
  resourceGroups:
  - coveredResources: [cpu, memory]
    flavors:
    - name: spark
      resources:
      - {name: cpu, nominalQuota: 200}
      - {name: memory, nominalQuota: 800Gi}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass
metadata:
  name: spark-urgent
value: 1000
description: Executors that preempt those of other applications
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: spark-drivers
spec:
  clusterQueue: spark-drivers
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: spark-executors
spec:
  clusterQueue: spark-executors
