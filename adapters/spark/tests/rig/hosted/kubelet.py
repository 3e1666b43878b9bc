"""Acts as the kubelet of one application's nodes, and runs an executor in the driver's JVM for each pod.

KWOK can't do this job: it removes a deleted pod without a final status, which Spark's allocator notices only when it next polls.
"""

import http.client
import json
import socket
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from rig.hosted.cluster import Namespace
from rig.hosted.driver import Driver, DriverError
from rig.hosted.losses import Loss

FAILED_START = Loss("failed start", 1)
SIGTERM = Loss("SIGTERM", 143)
# How long a JVM runs before it registers, and before it fails to reach the driver.
START_SECONDS = 0.5
FAILED_START_SECONDS = 2


@dataclass
class Pod:
    name: str
    node: str | None = None
    started_at: str | None = None
    # Whether the test has chosen how this executor ends.
    is_doomed: bool = False
    has_exited: bool = False
    is_terminating: bool = False


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Kubelet:
    """All changes happen on one worker thread. Other threads only read the public attributes."""

    def __init__(self, namespace: Namespace, driver: Driver, trace: Callable[[str], None]) -> None:
        self.pods: dict[str, Pod] = {}
        self.highest_id = 0
        # The executors that were passed to `lose`.
        self.victims: set[str] = set()
        # The totals behind the fields of `Observation`.
        self.crashes = 0
        self.failed_starts = 0
        self.released = 0
        self.errors: list[BaseException] = []
        self._namespace, self._driver, self._trace = namespace, driver, trace
        self._failing_starts = 0.0
        self._image_error: str | None = None
        self._is_closed = False
        self._worker = ThreadPoolExecutor(1)
        self._start_watch()

    def close(self) -> None:
        self._is_closed = True
        with suppress(OSError, AttributeError):  # the server may have closed the connection
            self._watch.sock.shutdown(socket.SHUT_RDWR)
        self._worker.shutdown(cancel_futures=True)

    def lose(self, executor: str, loss: Loss) -> None:
        """Returns when the executor has disconnected. Its pod gets its final status `loss.exit_delay` seconds later."""
        self._submit(self._lose, executor, loss).result()

    def on_exiting(self, executor: str, code: int) -> None:
        """Handles an executor that the driver has stopped or rejected."""
        self._submit(self._exit, executor, Loss("stopped by the driver", code, "Error" if code else "Completed"))

    @contextmanager
    def failing_starts(self, count: float) -> Iterator[None]:
        self._failing_starts = count
        yield
        self._failing_starts = 0

    @contextmanager
    def registry_outage(self, reason: str = "ErrImagePull") -> Iterator[None]:
        self._image_error = reason
        yield
        self._submit(self._resume_pulls).result()

    def _submit(self, action: Callable[..., None], *args: Any) -> Future[None]:
        def run() -> None:
            try:
                action(*args)
            except DriverError:
                pass  # the application is ending, which the current step notices
            except Exception as error:
                self.errors.append(error)

        with suppress(RuntimeError):  # the worker has shut down
            return self._worker.submit(run)
        return Future()

    def _after(self, seconds: float, action: Callable[..., None], *args: Any) -> None:
        timer = threading.Timer(seconds, self._submit, (action, *args))
        timer.daemon = True
        timer.start()

    def _start_watch(self) -> None:
        server = self._namespace.server
        self._watch = http.client.HTTPSConnection(server.host, server.port, context=server.tls)
        query = "watch=true&resourceVersion=0&timeoutSeconds=3600&labelSelector=spark-role%3Dexecutor"
        self._watch.request("GET", f"{self._namespace.path}/pods?{query}", headers={"Authorization": "Bearer admin"})
        threading.Thread(target=self._read_events, args=(self._watch.getresponse(),), daemon=True).start()

    def _read_events(self, response: http.client.HTTPResponse) -> None:
        with suppress(OSError, http.client.HTTPException):
            for line in response:
                self._submit(self._on_event, json.loads(line))
        self._watch.close()
        if not self._is_closed:
            self._on_watch_ended()

    def _on_watch_ended(self) -> None:
        self.errors.append(OSError("the kubelet's watch has ended"))

    def _on_event(self, event: dict[str, Any]) -> None:
        metadata, node = event["object"]["metadata"], event["object"]["spec"].get("nodeName")
        executor = metadata["labels"]["spark-exec-id"]
        if executor not in self.pods:
            self._trace(f"pod {executor} created")
            self.pods[executor] = Pod(metadata["name"])
            self.highest_id = max(self.highest_id, int(executor))
        pod = self.pods[executor]
        if event["type"] == "DELETED":
            self._exit(executor, SIGTERM)
            del self.pods[executor]
            self._trace(f"pod {executor} removed")
        elif "deletionTimestamp" in metadata:
            if not pod.is_terminating:
                pod.is_terminating = True
                self._trace(f"pod {executor} terminating")
                self._after(0.3, self._terminate, executor)
        elif node and not pod.node:
            pod.node = node
            self._start(executor)

    def _start(self, executor: str) -> None:
        pod = self.pods[executor]
        if self._image_error:
            self._trace(f"pod {executor} can't pull its image")
            self._set_status(pod, "Pending", {"waiting": {"reason": self._image_error, "message": "503 Service Unavailable"}})
            return
        pod.started_at = now()
        updated = self._set_status(pod, "Running", {"running": {"startedAt": pod.started_at}}, startTime=pod.started_at)
        if not updated or "deletionTimestamp" in updated["metadata"]:
            # The watch is behind. The allocator has deleted a pending pod, not stopped an executor.
            self._trace(f"pod {executor} was deleted before it ran")
            pod.is_doomed = True
            return
        self._trace(f"pod {executor} running on node {pod.node.rsplit('-', 1)[1]}")
        if self._failing_starts > 0:
            self._failing_starts -= 1
            pod.is_doomed = True
            self._after(FAILED_START_SECONDS, self._exit, executor, FAILED_START)
        else:
            self._after(START_SECONDS, self._register, executor)

    def _register(self, executor: str) -> None:
        if (pod := self.pods.get(executor)) and not (pod.has_exited or pod.is_terminating):
            self._driver.call("start executor", executor, pod.node)

    def _resume_pulls(self) -> None:
        self._image_error = None
        for executor, pod in self.pods.items():
            if pod.node and not (pod.started_at or pod.is_terminating):
                self._start(executor)

    def _lose(self, executor: str, loss: Loss) -> None:
        pod = self.pods[executor]
        pod.is_doomed = True
        self.victims.add(executor)
        self._trace(f"FAULT: executor {executor}: {loss}")
        if loss.is_deletion:
            if loss.disruption:
                self._request("PATCH", pod, "/status", {"status": {"conditions": [disruption(loss)]}})
            if loss.removal == "evict":
                self._evict(pod)
            else:
                self._request("DELETE", pod)
        self._driver.call("disconnect executor", executor)
        if loss.exit_delay:
            self._after(loss.exit_delay, self._exit, executor, loss)
        elif not loss.is_deletion:
            self._exit(executor, loss)
        if loss.removal == "collect":
            self._request("DELETE", pod, "?gracePeriodSeconds=0")

    def _evict(self, pod: Pod) -> None:
        self._request("POST", pod, "/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}})

    def _terminate(self, executor: str) -> None:
        if pod := self.pods.get(executor):
            self._exit(executor, SIGTERM)
            self._request("DELETE", pod, "?gracePeriodSeconds=0")

    def _exit(self, executor: str, loss: Loss) -> None:
        pod = self.pods.get(executor)
        if not pod or not pod.started_at or pod.has_exited:
            return
        pod.has_exited = True
        self.released += not pod.is_doomed
        if loss is FAILED_START:
            self.failed_starts += 1
        elif pod.is_doomed and loss is not SIGTERM and loss.is_applications_fault and loss.exit_code:
            self.crashes += 1
        self._driver.call("disconnect executor", executor)
        self._trace(f"pod {executor} exited: {loss}")
        state = {"exitCode": loss.exit_code, "reason": loss.container_reason, "startedAt": pod.started_at, "finishedAt": now()}
        status: dict[str, Any] = {"reason": loss.reason, "message": loss.message if loss.reason else None}
        if loss.disruption:
            status["conditions"] = [disruption(loss)]
        self._set_status(pod, "Failed" if loss.exit_code else "Succeeded", {"terminated": state}, **status)

    def _set_status(self, pod: Pod, phase: str, state: dict[str, Any], **status: Any) -> Any:
        container = {"name": "spark-kubernetes-executor", "image": "spark:1", "imageID": "", "restartCount": 0}
        container |= {"ready": phase == "Running", "state": state}
        return self._request("PATCH", pod, "/status", {"status": {"phase": phase, "containerStatuses": [container], **status}})

    def _request(self, method: str, pod: Pod, suffix: str = "", body: Any = None) -> Any:
        """Returns None if the pod is gone."""
        try:
            return self._namespace.request(method, f"/pods/{pod.name}{suffix}", body)
        except OSError as error:
            if '"reason":"NotFound"' not in str(error):
                raise
            return None


def disruption(loss: Loss) -> dict[str, Any]:
    return {"type": "DisruptionTarget", "status": "True", "reason": loss.disruption, "message": loss.message, "lastTransitionTime": now()}
