"""Controls a JVM that runs Driver.java. Starting one costs more CPU time than a whole sequence, so applications reuse it."""

import json
import os
import queue
import subprocess
import tempfile
import threading
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from rig.launcher import HOME, JAR, QUICK_JVM, compile_java, spark_submit

# These make a short run cheaper.
JAVA_OPTIONS = f"{QUICK_JVM} -Xmn128m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
COMMAND_TIMEOUT = 600


def spark_overlooks_failures() -> bool:
    """Spark 3.5 counts a failed pod only if the allocator's next round precedes the pod's deletion by the lifecycle manager."""
    (jar,) = HOME.glob("jars/spark-kubernetes_*.jar")
    with zipfile.ZipFile(jar) as classes:
        return b"failureTracker" not in classes.read("org/apache/spark/scheduler/cluster/k8s/ExecutorPodsLifecycleManager.class")


class DriverError(Exception):
    """A command failed, or the JVM has exited."""


def compile_driver(classes: Path, *extensions: Path) -> None:
    compile_java(classes, *Path(__file__).parent.glob("*.java"), *extensions)


class Driver:
    def __init__(self, classes: Path, log: Path, main_class: str = "Driver", memory: str = "512m", options: str = JAVA_OPTIONS) -> None:
        self.log = log
        self.on_event: Callable[..., None] = lambda *_: None
        self._results: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self.temporary_directory = Path(tempfile.mkdtemp(dir=log.parent))
        options += f" -Djava.io.tmpdir={self.temporary_directory}"
        args = ["--driver-memory", memory, "--driver-class-path", f"{JAR}:{classes}", "--driver-java-options", options]
        args += ["--class", main_class, "spark-internal"]  # the main class is on the class path, so there is no application jar
        with log.open("a") as file:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": file}
            self.process = spark_submit(args, {}, {"SPARK_LOCAL_IP": "127.0.0.1"}, cwd=log.parent, **pipes)
        self._reader = threading.Thread(target=self._read_events, daemon=True)
        self._reader.start()

    def call(self, *command: Any) -> None:
        """Executes a command. The events that it causes directly have been delivered when this returns."""
        with self._lock:
            try:
                os.write(self.process.stdin.fileno(), json.dumps(command).encode() + b"\n")
                error = self._results.get(timeout=COMMAND_TIMEOUT)
            except (OSError, ValueError, queue.Empty) as cause:
                error = repr(cause)
        if error:
            raise DriverError(f"{command[0]}: {error}")

    def close(self) -> None:
        self.process.kill()  # evenkeel exits when its parent does
        self._reader.join()
        self.process.stdin.close()
        self.process.stdout.close()

    def _read_events(self) -> None:
        for line in self.process.stdout:
            if line.startswith('["'):
                name, *args = json.loads(line)
                if name == "done":
                    self._results.put(*args)
                else:
                    self.on_event(name, *args)
        self.on_event("exited", self.process.wait())
        self._results.put("the driver has exited")
