"""Extends the kubelet for large applications: it also binds the pods, and it runs their preStop hooks."""

import http.client
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from rig.hosted.cluster import Namespace
from rig.hosted.driver import Driver
from rig.hosted.kubelet import Kubelet, Pod
from rig.hosted.losses import Loss

CONCURRENT_EVICTIONS = 8


class ScaleKubelet(Kubelet):
    """Binds each pod to a node name of its own, because Node objects and a real scheduler would take CPU time from the driver."""

    def __init__(self, namespace: Namespace, driver: Driver) -> None:
        self._heaps: dict[str, str] = {}
        # The grace periods of the terminating pods that have a preStop hook.
        self._hook_seconds: dict[str, int] = {}
        self._connections = threading.local()
        super().__init__(namespace, driver, lambda _: None)

    def evict(self, executors: list[str]) -> float:
        """Evicts the pods at once. Returns the Unix time at which the API server confirmed the last deletion."""
        with ThreadPoolExecutor(CONCURRENT_EVICTIONS) as pool:
            list(pool.map(self._evict, [self.pods[executor] for executor in executors]))
            return time.time()

    def _on_watch_ended(self) -> None:
        """The server ends a watch that falls behind. The next watch starts with the current state of all pods."""
        self._submit(self._start_watch)

    def _on_event(self, event: dict[str, Any]) -> None:
        if event["type"] == "ERROR":
            return
        metadata, spec = event["object"]["metadata"], event["object"]["spec"]
        executor, container = metadata["labels"]["spark-exec-id"], spec["containers"][0]
        if "deletionTimestamp" in metadata and "preStop" in container.get("lifecycle", {}):
            self._hook_seconds.setdefault(executor, metadata["deletionGracePeriodSeconds"])
        super()._on_event(event)
        if executor in self.pods and executor not in self._heaps:
            self._heaps[executor] = next(it["value"] for it in container["env"] if it["name"] == "SPARK_EXECUTOR_MEMORY")
            self._bind(executor)

    def _bind(self, executor: str) -> None:
        pod = self.pods[executor]
        try:
            self._request("POST", pod, "/binding", {"metadata": {"name": pod.name}, "target": {"name": f"node-{executor}"}})
        except OSError as error:
            if "is being deleted" not in str(error):
                raise

    def _register(self, executor: str) -> None:
        if (pod := self.pods.get(executor)) and not (pod.has_exited or pod.is_terminating):
            self._driver.call("start executor", executor, self._heaps[executor])

    def _terminate(self, executor: str) -> None:
        """Evenkeel's hook delays SIGTERM until the executor exits or the grace period ends."""
        pod = self.pods.get(executor)
        if pod and pod.started_at and not pod.has_exited and executor in self._hook_seconds:
            self._after(self._hook_seconds[executor], super()._terminate, executor)
        else:
            super()._terminate(executor)

    def _exit(self, executor: str, loss: Loss) -> None:
        pod = self.pods.get(executor)
        is_in_hook = pod is not None and not pod.has_exited and executor in self._hook_seconds
        super()._exit(executor, loss)
        if pod and is_in_hook:
            self._request("DELETE", pod, "?gracePeriodSeconds=0")

    def _request(self, method: str, pod: Pod, suffix: str = "", body: Any = None) -> Any:
        """Keeps a connection for each thread, because a TLS handshake costs about as much as a request."""
        server, path = self._namespace.server, f"{self._namespace.path}/pods/{pod.name}{suffix}"
        if not hasattr(self._connections, "own"):
            self._connections.own = http.client.HTTPSConnection(server.host, server.port, context=server.tls, timeout=60)
        connection = self._connections.own
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, path, body and json.dumps(body).encode(), {"Authorization": "Bearer admin", "Content-Type": kind})
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException):  # the server closes idle connections
            connection.close()
            return super()._request(method, pod, suffix, body)
        if response.status == http.HTTPStatus.NOT_FOUND:
            return None
        if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
            raise OSError(f"{method} {path}: {response.status} {text}")
        return json.loads(text)
