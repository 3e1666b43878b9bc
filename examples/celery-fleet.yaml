# Celery workers that scale with their queue. The operator is installed as docs/workers.md describes.
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata:
  name: tasks
spec:
  template:
    spec:
      containers:
      - name: worker
        image: registry.example/tasks:1
        command: [celery, --app=tasks, worker]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: tasks
spec:
  scaleTargetRef: {apiVersion: evenkeel.dev/v1alpha1, kind: Fleet, name: tasks}
  triggers:
  - type: redis
    metadata: {address: "redis.shop.svc:6379", listName: celery, listLength: "1"}
