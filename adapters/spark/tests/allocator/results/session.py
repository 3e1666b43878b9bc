"""Runs jobs/results/QueryServer.java in client mode, with executors on the real node."""

import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from contextlib import suppress
from decimal import Decimal
from functools import cache
from pathlib import Path
from typing import Any, Self, TypeVar

from allocator.results.gate import TaskGate
from rig import JOBS, shared_classes
from rig.cluster_mode import (
    ALLOCATOR,
    CLIENT_TIMEOUTS,
    CLUSTER,
    HOST,
    IMAGE,
    SHARES_CLASSES,
    SMALL,
    Application,
    Object,
    build_decommissioning_image,
    run,
)
from rig.launcher import JAR, QUICK_JVM, Settings, compile_java, spark_submit

# The drivers and the executors see this directory under the same path.
SHARED = CLUSTER / "results"
TIMEOUT = 900
JVM_OPTIONS = f"{QUICK_JVM} -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"

DECOMMISSION = ALLOCATOR | {"evenkeel.decommission.enabled": "true"}
SCALE_IN = ALLOCATOR | {"evenkeel.scaleIn.enabled": "true", "dynamicAllocation.enabled": "true", "dynamicAllocation.maxExecutors": 2}
MOVE_OBJECTS = {"evenkeel.decommission.moveObjects": "true"}
FALLBACK = {"evenkeel.fallback.node.selector.kubernetes.io/os": "linux"}
ALL_OPTIONS = DECOMMISSION | SCALE_IN | FALLBACK | {"evenkeel.executor.maxMemory": "3g"}

T = TypeVar("T")


@cache
def prepare() -> None:
    """Builds the image and the job. Call this before the first session."""
    build_decommissioning_image(jvm_jobs=False)
    compile_java(SHARED / "classes", *JOBS.glob("results/*.java"))
    run("jar", "cf", SHARED / "job.jar", "-C", SHARED / "classes", ".")


def poll(condition: Callable[[], T], seconds: float) -> T:
    """Returns the condition's first true value, or its last one."""
    deadline = time.monotonic() + seconds
    while not (found := condition()) and time.monotonic() < deadline:
        time.sleep(0.3)
    return found


class Session:
    """An application that runs the requests of a test. If DRIVER_LOGS is set, its log is saved there."""

    def __init__(self, name: str, settings: Settings, jars: Iterable[Path] = ()) -> None:
        self.namespace = Application(name)
        self.gate = TaskGate()
        self.directory = SHARED / name
        self.directory.mkdir()
        self.directory.chmod(0o777)
        class_path = ":".join(str(shutil.copy(jar, self.directory)) for jar in (JAR, *jars))
        defaults = {
            "kubernetes.namespace": name,
            "kubernetes.container.image": IMAGE,
            "kubernetes.executor.volumes.hostPath.shared.mount.path": SHARED,
            "kubernetes.executor.volumes.hostPath.shared.options.path": SHARED,
            "driver.host": HOST,
            "driver.memory": "1g",
            "driver.extraClassPath": class_path,
            "executor.extraClassPath": class_path,
            "executor.extraJavaOptions": JVM_OPTIONS,
            "executor.maxNumFailures": 20,
            "evenkeel.command": os.environ.get("EVENKEEL_BIN"),
            "gate.port": self.gate.port,
            "hadoop.fs.permissions.umask-mode": "000",
            "scheduler.maxRegisteredResourcesWaitingTime": "0s",
            # A fetch from a deleted pod would otherwise hang for minutes.
            "shuffle.io.connectionCreationTimeout": "10s",
            "shuffle.io.connectionTimeout": "45s",
            "shuffle.io.maxRetries": 1,
            "shuffle.io.retryWait": "1s",
            "sql.shuffle.partitions": 4,
        }
        variables = {"KUBECONFIG": os.environ["KUBECONFIG"], "SPARK_LOCAL_IP": HOST, "JAVA_TOOL_OPTIONS": JVM_OPTIONS}
        variables |= {"JAVA_HOME": shared_classes.JAVA_HOME} if SHARES_CLASSES else {}
        arguments = ["--master", f"k8s://https://{HOST}:443", "--class", "QueryServer", SHARED / "job.jar"]
        self._log = Path(os.environ.get("DRIVER_LOGS", self.directory), f"{name}.log")
        with self._log.open("w") as log:
            options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log, "cwd": self.directory, "umask": 0}
            self._driver = spark_submit(arguments, SMALL | CLIENT_TIMEOUTS | defaults | settings, variables, **options)
        self._replies: list[Future[Object]] = []
        self._reader = threading.Thread(target=self._read_replies)
        self._reader.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        with suppress(OSError, subprocess.TimeoutExpired):
            self._driver.stdin.close()
            self._driver.wait(0 if error else 60)
        self._driver.kill()
        self._driver.wait()
        self._reader.join()
        self._driver.stdout.close()
        self.namespace.kubectl("delete", "pods", "--all", "--force")
        if error:
            print(self.log()[-20_000:], file=sys.stderr)

    def send(self, **request: object) -> Future[Object]:
        """Starts `sql`, a `job`, a `library` job or a `generated` one. The reply has a `value` or an `error`."""
        self._replies.append(Future())
        print(json.dumps(request | {"id": len(self._replies) - 1}), file=self._driver.stdin, flush=True)
        return self._replies[-1]

    def _read_replies(self) -> None:
        for line in self._driver.stdout:
            if line.startswith("reply "):
                _, index, reply = line.split(" ", 2)
                self._replies[int(index)].set_result(json.loads(reply, parse_float=Decimal))
        for pending in self._replies:
            if not pending.done():
                pending.set_result({"error": "the driver has exited"})

    def finish(self, reply: Future[Object]) -> Any:
        """Lets all tasks pass until the request has succeeded, and returns its value."""
        self.wait_until("the request has ended", lambda: reply.done() or self.gate.release_all())
        assert "value" in reply.result(), reply.result()["error"]
        return reply.result()["value"]

    def run(self, **request: str) -> Any:
        return self.finish(self.send(**request))

    def log(self, start: int = 0) -> str:
        """Returns the driver's log, from an earlier `log_size` on."""
        with self._log.open("rb") as log:
            log.seek(start)
            return log.read().decode(errors="replace")

    def log_size(self) -> int:
        return self._log.stat().st_size

    def find(self, pattern: str) -> list[str]:
        return re.findall(pattern, self.log())

    def wait_until(self, what: str, condition: Callable[[], T]) -> T:
        found = poll(lambda: condition() or self._driver.poll() is not None, TIMEOUT)
        assert self._driver.poll() is None, f"the driver exited before {what}"
        assert found, f"timed out waiting until {what}"
        return found

    def evict(self, executor: int) -> None:
        """Evicts the executor's pod, unless it is already gone."""
        for pod in self.namespace.get("pods", f"spark-exec-id={executor}"):
            self.namespace.evict(pod)

    def has_ended(self, executor: int) -> bool:
        return f"Executor lost: {executor} " in self.log()
