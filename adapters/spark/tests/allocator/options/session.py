"""Runs one sequence under one allocator, and records what each query returns."""

import json
import socket
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from allocator.options.sequences import FAULTS, Sequence, Step
from rig.cluster_mode import HOST, KUBEFLOW_RULES, TIMEOUT, WITH_EVENKEEL, Application, Object, rule, run

# The directory of pandas and PyArrow in the image.
PACKAGES = "opt/python"
NOTICE = 80
IDLE_SECONDS = 5
# The pod of a Python executor has 896 MiB, and the driver's has 1152 MiB.
EXECUTOR_MIB, DRIVER_MIB = 896, 1152


@dataclass
class Outcome:
    # For each step, the reply to each query that got one: its `value` or its `error`.
    replies: list[dict[str, Object]] = field(default_factory=list)
    log: str = ""


class Session(Application):
    def __init__(self, sequence: Sequence, uses_evenkeel: bool) -> None:
        super().__init__(f"options-{sequence.seed}-{'evenkeel' if uses_evenkeel else 'spark'}")
        self.sequence, self.uses_evenkeel = sequence, uses_evenkeel

    def play(self) -> Outcome:
        outcome = Outcome()
        with socket.create_server((HOST, 0)) as server:
            server.settimeout(TIMEOUT)
            self._start(server.getsockname()[1])
            connection, _ = server.accept()
        connection.settimeout(TIMEOUT)
        with connection, connection.makefile("rw") as lines:
            for step in self.sequence.steps:
                replies: dict[str, Object] = {}
                outcome.replies.append(replies)
                if step[0] in FAULTS:
                    self._inject(step)
                    continue
                # A driver that has exited or hangs gives no reply.
                with suppress(OSError, json.JSONDecodeError):
                    print(*step, sep="\n", file=lines, flush=True)
                    for _ in step:
                        reply = json.loads(lines.readline())
                        replies[reply["name"]] = reply
                if len(replies) < len(step):
                    break
        self._wait(self.final_phase, 30)
        outcome.log = self.kubectl("logs", self.driver)
        self.kubectl("delete", "pods", "--all", "--force")
        return outcome

    def _start(self, port: int) -> None:
        sequence = self.sequence
        self._set_capacity("spot")
        self.grant([*KUBEFLOW_RULES, *([rule("", "pods/resize", "patch")] if sequence.may_resize else [])])
        if sequence.restriction == "quota":
            memory = f"{DRIVER_MIB + sequence.executors * EXECUTOR_MIB}Mi"
            self.create("v1", "ResourceQuota", "team", spec={"hard": {"limits.memory": memory}})
        settings = {
            "executor.instances": sequence.executors,
            "driver.memory": "768m",
            "task.maxFailures": sequence.max_task_failures,
            "executor.maxNumFailures": 20,
            "sql.shuffle.partitions": 4,
            "executorEnv.PYTHONPATH": f"/{PACKAGES}",
            "kubernetes.driverEnv.PYTHONPATH": f"/{PACKAGES}",
            f"kubernetes.executor.node.selector.{self.name}": "spot",
            "dynamicAllocation.enabled": sequence.is_dynamic,
            "dynamicAllocation.maxExecutors": 3,
            "dynamicAllocation.executorIdleTimeout": f"{IDLE_SECONDS}s",
        }
        options = {
            "evenkeel.executor.maxMemory": "3g",
            "evenkeel.decommission.enabled": "true",
            "evenkeel.scaleIn.enabled": "true",
            "evenkeel.decommission.gracePeriod": f"{NOTICE}s",
            f"evenkeel.fallback.node.selector.{self.name}": "-",
        }
        self.gate.arguments = [HOST, str(port)]
        self.submit(["local:///opt/jobs/queries.py"], settings | (WITH_EVENKEEL | options if self.uses_evenkeel else {}))
        if sequence.restriction == "limit range":
            self.create("v1", "LimitRange", "team", spec={"limits": [{"type": "Container", "max": {"memory": "1000Mi"}}]})

    def _inject(self, step: Step) -> None:
        """Applies a fault to all executors, because their data differs between runs."""
        victims = self._running()
        if step == ("pause",):
            time.sleep(3 * IDLE_SECONDS)
            return
        if step == ("reclaim",):
            self._set_capacity("on-demand")
        for pod in victims.values():
            # Dynamic allocation may have removed the executor.
            with suppress(AssertionError, IndexError, ProcessLookupError):
                self.kill(pod) if step == ("kill",) else self.evict(pod)
        self._wait(lambda: not victims.keys() & self._running().keys(), NOTICE + TIMEOUT)
        self._set_capacity("spot")

    def _running(self) -> dict[str, Object]:
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", "spark-role=executor") if pod["status"]["phase"] == "Running"}

    def _set_capacity(self, kind: str) -> None:
        """Each application has its own node label, so that it sees its own shortage of spot nodes."""
        run("kubectl", "label", "--overwrite", "nodes", "--all", f"{self.name}={kind}")

    @staticmethod
    def _wait(condition: Callable[[], object], seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while not condition() and time.monotonic() < deadline:
            time.sleep(0.5)
