# Celery workers that scale with their tasks, from 0 to 10. Install the operator and KEDA first: see docs/workers/workers.md.
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata:
  name: tasks
spec:
  roll: {maxDraining: none}
  template:
    spec:
      containers:
      - name: worker
        image: registry.example/tasks:1
        command: [celery, --app=tasks, worker, --concurrency=1]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: tasks
spec:
  scaleTargetRef: {apiVersion: evenkeel.dev/v1alpha1, kind: Fleet, name: tasks}
  maxReplicaCount: 10
  advanced:
    scalingModifiers: {formula: queued + unacked, target: "1"}
  triggers:
  - name: queued
    type: redis
    metadata: {address: "redis.shop.svc:6379", listName: celery}
  # The workers' `unacked_key`. Its default, `unacked`, is shared by all queues of the database.
  - name: unacked
    type: redis
    metadata: {address: "redis.shop.svc:6379", listName: tasks.unacked}
