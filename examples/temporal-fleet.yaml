# Temporal workers whose activities survive scale-in, rollouts and node drains. The probe reads a metric of Temporal's SDK.
# To start a two-minute activity:
#   kubectl exec deploy/temporal -- temporal workflow start --task-queue renders --type Render --input 120
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata:
  name: renderer
spec:
  replicas: 2
  # On SIGTERM, worker.py takes no more activities and finishes those that run.
  drainBy: SIGTERM
  roll: {maxDraining: none}
  probe:
    port: 9000
    path: /metrics
    metric: temporal_worker_task_slots_used{worker_type="ActivityWorker"}
  template:
    spec:
      # This must cover the longest activity.
      terminationGracePeriodSeconds: 3600
      # As the first process of its container, a worker would ignore a SIGTERM that arrives while it starts.
      shareProcessNamespace: true
      containers:
      - name: worker
        image: python:3.12-slim
        command: [sh, -c, pip install temporalio && exec python /app/worker.py]
        volumeMounts:
        - {name: app, mountPath: /app}
      volumes:
      - name: app
        configMap: {name: renderer}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: renderer
data:
  worker.py: |
    import asyncio
    import signal
    import socket
    from datetime import timedelta

    from temporalio import activity, workflow
    from temporalio.client import Client
    from temporalio.runtime import PrometheusConfig, Runtime, TelemetryConfig
    from temporalio.worker import Worker


    @activity.defn
    async def render(seconds: int) -> str:
        print("rendering", flush=True)
        await asyncio.sleep(seconds)
        return f"attempt {activity.info().attempt} on {socket.gethostname()}"


    @workflow.defn
    class Render:
        @workflow.run
        async def run(self, seconds: int) -> str:
            return await workflow.execute_activity(render, seconds, start_to_close_timeout=timedelta(seconds=seconds + 30))


    async def main() -> None:
        metrics = PrometheusConfig(bind_address="0.0.0.0:9000")
        client = await Client.connect("temporal:7233", runtime=Runtime(telemetry=TelemetryConfig(metrics=metrics)))
        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        # Without this timeout, the shutdown would cancel the running activities.
        grace = timedelta(hours=1)
        async with Worker(client, task_queue="renders", workflows=[Render], activities=[render], graceful_shutdown_timeout=grace):
            await stop.wait()


    if __name__ == "__main__":
        asyncio.run(main())
---
# A development server, which keeps its data in memory.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: temporal
spec:
  selector:
    matchLabels: {app: temporal}
  template:
    metadata:
      labels: {app: temporal}
    spec:
      enableServiceLinks: false
      containers:
      - name: server
        image: temporalio/temporal:1.7.0
        command: [temporal, server, start-dev, --ip=0.0.0.0, --headless]
        readinessProbe:
          tcpSocket: {port: 7233}
---
apiVersion: v1
kind: Service
metadata:
  name: temporal
spec:
  selector: {app: temporal}
  ports:
  - {name: grpc, port: 7233}
