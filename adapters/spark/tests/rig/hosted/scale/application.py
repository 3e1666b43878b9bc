"""Runs one large application in a JVM and a control plane of its own, so that no measurement depends on an earlier one."""

import os
import queue
import signal
import zipfile
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from rig.allocators import base_settings, child_pids
from rig.control_plane import control_plane
from rig.hosted.cluster import Namespace
from rig.hosted.driver import Driver, DriverError, compile_driver
from rig.hosted.scale.kubelet import ScaleKubelet
from rig.launcher import JAR, Settings

HERE = Path(__file__).parent
DRIVER_MEMORY = "4g"
CORES = 4
# Each wait in the driver has a shorter timeout.
EVENT_TIMEOUT = 1800

Record = dict[str, Any]


@dataclass(frozen=True)
class Workload:
    """The driver reads these fields by name."""

    executors: int
    # The shuffle data of each executor.
    gb: float
    disk_gb: float
    cached_blocks: int
    old_outputs: int
    lookups_per_task: int
    shuffles: int
    profile: bool


def compile_scale_driver(classes: Path) -> None:
    compile_driver(classes, *HERE.rglob("*.java"))
    with zipfile.ZipFile(classes / "probes.jar", "w") as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Premain-Class: ProbeAgent\n")


class ScaleApplication:
    def __init__(self, namespace: Namespace, driver: Driver, kubelet: ScaleKubelet) -> None:
        self._namespace, self._driver, self._kubelet = namespace, driver, kubelet
        self._events: queue.SimpleQueue[tuple[Any, ...]] = queue.SimpleQueue()
        driver.on_event = self._on_event

    def start(self, allocator: str, workload: Workload, overrides: Settings) -> None:
        server = self._namespace.server
        settings = base_settings(allocator, server.url, server.ca, server.spark_token) | {
            "app.name": self._namespace.name,
            "kubernetes.namespace": self._namespace.name,
            "kubernetes.driver.requestTimeout": 300_000,  # a cold JVM on a busy machine exceeds the defaults
            "kubernetes.driver.connectionTimeout": 300_000,
            "executor.cores": CORES,
            "executor.memory": "16g",
            "dynamicAllocation.enabled": True,
            "dynamicAllocation.initialExecutors": 1,
            "dynamicAllocation.maxExecutors": workload.executors,
            "stage.maxConsecutiveAttempts": 100,  # without migration, the evictions fail the readers several times
            **overrides,
        }
        del settings["log.level"]  # it would override log4j2.properties
        self._driver.call("start application", {f"spark.{key}": str(value) for key, value in settings.items()}, asdict(workload))
        _, uses_evenkeel = self._events.get()
        if uses_evenkeel != (allocator == "Evenkeel"):
            raise DriverError("Evenkeel has handed over to Spark's allocator")

    def run(self, phase: str) -> Record:
        """Prepares and runs the phase. Returns the record of Meter.java."""
        self._driver.call("run phase", phase)
        times = {}
        while True:
            match self._events.get(timeout=EVENT_TIMEOUT):
                case "evict", executors:
                    times["last deletion ms"] = 1000 * self._kubelet.evict(executors)
                case "phase ended", record:
                    if self._kubelet.errors:
                        raise DriverError(f"the kubelet has failed: {self._kubelet.errors[0]!r}")
                    record["counts"] |= times
                    return dict(record)
                case "phase failed", error:
                    raise DriverError(error)
                case "exited", code:
                    raise DriverError(f"the driver has exited with {code}")

    def _on_event(self, name: str, *args: Any) -> None:
        if name == "exiting":
            self._kubelet.on_exiting(*args)
        else:
            self._events.put((name, *args))


@contextmanager
def scale_application(classes: Path, directory: Path) -> Iterator[ScaleApplication]:
    """The directory must be empty. It receives the logs of the driver and the control plane."""
    options = f"-javaagent:{classes}/probes.jar={JAR} -XX:+UseParallelGC -Xms{DRIVER_MEMORY}"
    options += f" -Dlog4j2.configurationFile={HERE / 'log4j2.properties'}"
    with (
        closing(Driver(classes, directory / "driver.log", "ScaleDriver", DRIVER_MEMORY, options)) as driver,
        control_plane(directory) as server,
    ):
        namespace = Namespace(server, "scale", nodes=0)
        with closing(ScaleKubelet(namespace, driver)) as kubelet:
            try:
                yield ScaleApplication(namespace, driver, kubelet)
            finally:
                # Without its driver, evenkeel would keep trying to delete the pods after the control plane has stopped.
                for pid in child_pids(driver.process.pid, "evenkeel"):
                    with suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)
