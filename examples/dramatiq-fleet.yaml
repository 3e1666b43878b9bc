# Dramatiq workers whose tasks survive scale-in and rollouts. The probe reads a metric of Dramatiq's Prometheus middleware.
# To send a two-minute task:
#   kubectl exec mailer-exec-1-1 -- python -c 'import tasks; tasks.deliver.send(120)'
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata:
  name: mailer
spec:
  replicas: 2
  # On SIGTERM, Dramatiq takes no more messages and finishes those that run.
  drainBy: SIGTERM
  roll: {maxDraining: none}
  probe:
    port: 9191
    # The page is empty until a worker's first task, so the condition Reporting is false until the Fleet has had one.
    metric: dramatiq_messages_inprogress
  template:
    spec:
      # This and --worker-shutdown-timeout, in milliseconds, must cover the longest task.
      terminationGracePeriodSeconds: 3600
      # As the first process of its container, a worker would ignore a SIGTERM that arrives while it starts.
      shareProcessNamespace: true
      containers:
      - name: worker
        image: python:3.12-slim
        workingDir: /app
        command: [sh, -c, 'pip install "dramatiq[redis,prometheus]" && exec dramatiq "$@"', sh]
        args: [tasks, --processes=1, --threads=8, --worker-shutdown-timeout=3600000]
        volumeMounts:
        - {name: app, mountPath: /app}
      volumes:
      - name: app
        configMap: {name: mailer}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mailer
data:
  tasks.py: |
    import time

    import dramatiq
    from dramatiq.brokers.redis import RedisBroker
    from dramatiq.middleware.prometheus import Prometheus

    broker = RedisBroker(url="redis://mailer-redis")
    broker.add_middleware(Prometheus())
    dramatiq.set_broker(broker)


    @dramatiq.actor(queue_name="mails")
    def deliver(seconds: int) -> None:
        time.sleep(seconds)
---
# A broker that keeps its data in memory.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mailer-redis
spec:
  selector:
    matchLabels: {app: mailer-redis}
  template:
    metadata:
      labels: {app: mailer-redis}
    spec:
      containers:
      - name: redis
        image: redis:8
---
apiVersion: v1
kind: Service
metadata:
  name: mailer-redis
spec:
  selector: {app: mailer-redis}
  ports:
  - {name: redis, port: 6379}
