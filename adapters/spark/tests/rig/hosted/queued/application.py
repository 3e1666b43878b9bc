"""Runs one trace whose executors get their quota from Kueue, either pod by pod or in one reservation."""

import os
import queue
import signal
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from rig.allocators import base_settings, child_pids
from rig.control_plane import wait_until
from rig.hosted.cluster import Namespace
from rig.hosted.driver import JAVA_OPTIONS, Driver, DriverError
from rig.hosted.trace.application import RUN_TIMEOUT, SCALE, START_TIMEOUT, await_end
from rig.hosted.trace.kubelet import TraceKubelet
from rig.kueue import API_VERSION
from rig.launcher import Settings
from rig.queues import EXECUTORS, QUEUE_LABEL


@dataclass(frozen=True)
class Application:
    """Each executor has one core."""

    trace: Path
    allocator: str
    max_executors: int
    # Whether the application holds the quota of `max_executors` for its whole life. Its pods then have no gate.
    reserves: bool
    startup: float
    idle_timeout: int


class GateKubelet(TraceKubelet):
    """Ignores a pod while it has a scheduling gate, so its startup time begins with its admission."""

    def _on_event(self, event: dict[str, Any]) -> None:
        if not event["object"].get("spec", {}).get("schedulingGates"):
            super()._on_event(event)


def settings_of(application: Application, namespace: Namespace) -> dict[str, str]:
    server = namespace.server
    settings: Settings = base_settings(application.allocator, server.url, server.ca, server.spark_token) | {
        "app.name": namespace.name,
        "kubernetes.namespace": namespace.name,
        "kubernetes.driver.requestTimeout": 1000 * START_TIMEOUT,  # a cold JVM on a busy machine exceeds the defaults
        "kubernetes.driver.connectionTimeout": 1000 * START_TIMEOUT,
        "kubernetes.executor.scheduler.name": "none",  # the kubelet binds the pods
        "dynamicAllocation.enabled": True,
        "dynamicAllocation.maxExecutors": application.max_executors,
        "dynamicAllocation.executorIdleTimeout": f"{application.idle_timeout}s",
    }
    if not application.reserves:
        settings[f"kubernetes.executor.label.{QUEUE_LABEL}"] = EXECUTORS
    del settings["log.level"]  # it would override log4j2.properties
    return {f"spark.{key}": str(value) for key, value in settings.items()}


@contextmanager
def reservation(namespace: Namespace, executors: int) -> Iterator[None]:
    """Waits until Kueue has admitted one Workload for all executors, as an operator does before it starts the driver."""
    path = f"/apis/{API_VERSION}/namespaces/{namespace.name}/workloads"
    pod = {"spec": {"containers": [{"name": "executor", "image": "spark:1", "resources": {"requests": {"cpu": "1"}}}]}}
    spec = {"queueName": EXECUTORS, "podSets": [{"name": "executors", "count": executors, "template": pod}]}
    namespace.server.request("POST", path, {"apiVersion": API_VERSION, "kind": "Workload", "metadata": {"name": "all"}, "spec": spec})

    def is_admitted() -> bool:
        return "admission" in namespace.server.request("GET", f"{path}/all").get("status", {})

    try:
        wait_until(is_admitted, "the reservation is admitted", RUN_TIMEOUT, interval=0.5)
        yield
    finally:
        namespace.server.request("DELETE", f"{path}/all")


class IdleDriver:
    """A driver that has started, and has no executors until `run` is called."""

    def __init__(self, application: Application, namespace: Namespace, driver: Driver, kubelet: GateKubelet) -> None:
        self._application, self._namespace, self._driver, self._kubelet = application, namespace, driver, kubelet
        self._events: queue.SimpleQueue[tuple[Any, ...]] = queue.SimpleQueue()
        # Spark's allocator can delete a pod as pending although its executor has just received a task.
        self.lost_tasks = 0
        driver.on_event = self._on_event
        driver.call("read trace", str(application.trace))
        driver.call("start application", settings_of(application, namespace))
        if self._events.get() != ("started", application.allocator == "Evenkeel"):
            raise DriverError("Evenkeel has handed over to Spark's allocator")

    def run(self, arrives_at: float) -> float:
        """Runs the trace from that Unix time on, and stops the application. Returns the Unix time of the trace's end."""
        time.sleep(max(0, arrives_at - time.time()))
        with reservation(self._namespace, self._application.max_executors) if self._application.reserves else nullcontext():
            self._driver.call("run trace", round(1000 * time.time()))
            ended_at, _ = await_end(self._events)
            self._driver.call("stop application")
        if self._kubelet.errors:
            raise DriverError(f"the kubelet has failed: {self._kubelet.errors[0]!r}")
        return ended_at

    def _on_event(self, name: str, *args: Any) -> None:
        if name == "exiting":
            self._kubelet.on_exiting(*args)
        elif name == "task lost":
            self.lost_tasks += 1
        else:
            self._events.put((name, *args))


@contextmanager
def idle_driver(application: Application, namespace: Namespace, classes: Path, log: Path) -> Iterator[IdleDriver]:
    options = f"{JAVA_OPTIONS} -Dlog4j2.configurationFile={SCALE / 'log4j2.properties'}"
    with (
        closing(Driver(classes, log, "TraceDriver", options=options)) as driver,
        closing(GateKubelet(namespace, driver, application.startup)) as kubelet,
    ):
        try:
            yield IdleDriver(application, namespace, driver, kubelet)
        finally:
            # Without its driver, evenkeel would keep trying to delete the pods after the control plane has stopped.
            for pid in child_pids(driver.process.pid, "evenkeel"):
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
