"""Checks that a Fleet is no worse than a Deployment with a long grace period: .ci/nightly fleet_or_deployment

The workers of the Temporal and the Dramatiq example run as a Fleet and as a Deployment, side by side on one node, with the same
pods and rollout limits. Each has its own queue, and both get the same steady load. They go through three releases, each before
the tasks of the previous one have ended, and then scale from 6 workers to 3.

The Fleet must cut off no task, its old releases must take no more tasks than the Deployment's once the new workers have
started, and it must not remove a worker that is more loaded than one that it keeps.
"""

import argparse
import asyncio
import copy
import itertools
import random
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import dramatiq
import yaml
from dramatiq.brokers.redis import RedisBroker
from temporalio.client import Client

from celery_workers import redis_server
from cluster import EVENKEEL, HOST, ROOT, apply, get, install_operator, manifest, running, sh, until, with_host_programs

REPLICAS, REMAINING, RELEASES = 6, 3, 3
TASK_INTERVAL, TASK_SECONDS = 2, (20, 70)
#: An old release may take tasks for this long after the last worker of the new one has become Ready.
HANDOVER_SECONDS = 10
#: How long the workloads run between the end of a rollout and their next change.
PAUSE_SECONDS = 25
#: How old the load may be on which the operator bases its choice.
PROBE_AGE_SECONDS = 8
#: Precedes an example's program. It records each task in a file of this machine.
RECORDER = """
import contextlib, os, socket, time, uuid

@contextlib.contextmanager
def recorded():
    def record(event):
        with open("/ledger/tasks", "a") as ledger:
            ledger.write(f"{event} {task} {socket.gethostname()} {os.environ['RELEASE']} {time.time()}\\n")
    task = uuid.uuid4()
    record("started")
    yield
    record("finished")
"""

#: Sends a task of this many seconds to this queue.
Submit = Callable[[str, int], None]


@contextmanager
def temporal(directory: str) -> Iterator[Submit]:
    # The server's parts listen at this address, but connect to each other at 127.0.0.1.
    with running("temporal", "server", "start-dev", "--ip=0.0.0.0", "--headless", "--log-level=never", cwd=directory):
        until("Temporal serves", lambda: "default" in sh(f"temporal operator namespace list --address {HOST}:7233 || true"))
        loop = asyncio.new_event_loop()
        client = loop.run_until_complete(Client.connect(f"{HOST}:7233"))

        def submit(queue: str, seconds: int) -> None:
            loop.run_until_complete(client.start_workflow("Render", seconds, id=str(uuid.uuid4()), task_queue=queue))

        yield submit


@contextmanager
def redis(directory: str) -> Iterator[Submit]:
    with redis_server(directory):
        broker = RedisBroker(url=f"redis://{HOST}")

        def submit(queue: str, seconds: int) -> None:
            broker.enqueue(dramatiq.Message(queue, "deliver", (seconds,), {}, {}))

        yield submit


class Engine(NamedTuple):
    """How to run an example on this machine."""

    server: Callable[[str], AbstractContextManager[Submit]]
    command: list[str]
    #: The texts in the example's program that are the server's host, the queue's name and the task's work.
    host: str
    queue: str
    work: str


ENGINES = {
    "temporal": Engine(temporal, ["/app/worker.py"], '"temporal:', '"renders"', "await asyncio.sleep(seconds)"),
    "dramatiq": Engine(redis, ["-m", "dramatiq"], "//mailer-redis", '"mails"', "time.sleep(seconds)"),
}


@dataclass
class Task:
    pod: str
    release: int
    started: float
    finished: float = float("inf")


class Workload:
    """The Fleet or the Deployment, with its measurements. `kind` is also its name and that of its queue."""

    def __init__(self, example: str, kind: str, directory: Path) -> None:
        self.kind, self.ledger, engine = kind, directory / kind / "tasks", ENGINES[example]
        self.ledger.parent.mkdir()
        self.ledger.touch()
        fleet, self.config = list(yaml.safe_load_all((ROOT / f"examples/{example}-fleet.yaml").read_text()))[:2]
        ((file, program),) = self.config["data"].items()
        for old, new in [
            (engine.host, engine.host.replace(engine.host.strip('"/:'), HOST)),
            (engine.queue, f'"{kind}"'),
            (engine.work, f"with recorded(): {engine.work}"),
        ]:
            assert program.count(old) == 1, f"the example has no {old}"
            program = program.replace(old, new)
        self.config = manifest("v1", "ConfigMap", kind, data={file: RECORDER + program})
        spec, labels = fleet["spec"], {"app": kind}
        pod = with_host_programs(spec["template"]["spec"], sys.base_prefix, sys.prefix)
        pod["volumes"][0]["configMap"]["name"] = kind
        pod["volumes"].append({"name": "ledger", "hostPath": {"path": str(self.ledger.parent)}})
        container = pod["containers"][0]
        container["volumeMounts"].append({"name": "ledger", "mountPath": "/ledger"})
        container["command"] = [sys.executable, *engine.command]
        # Otherwise the Deployment would remove its old workers before the new ones have started.
        container["readinessProbe"] = {"tcpSocket": {"port": spec["probe"]["port"]}, "periodSeconds": 1}
        spec |= {"replicas": REPLICAS, "template": {"metadata": {"labels": labels}, "spec": pod}}
        limits = {"maxSurge": "25%", "maxUnavailable": 0}
        spec["roll"] |= limits
        self.manifest = manifest(fleet["apiVersion"], "Fleet", kind, spec=spec)
        if kind == "deployment":
            strategy = {"rollingUpdate": limits}
            spec = {"replicas": REPLICAS, "template": spec["template"], "selector": {"matchLabels": labels}, "strategy": strategy}
            self.manifest = manifest("apps/v1", "Deployment", kind, spec=spec)
        #: When each release was applied, and when all its workers were Ready.
        self.applied: list[float] = []
        self.ready: list[float] = []

    def release(self) -> None:
        workload = copy.deepcopy(self.manifest)
        workload["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "RELEASE", "value": str(len(self.applied))}]
        apply(self.config, workload)
        self.applied.append(time.time())

    def pods(self) -> list[dict[str, Any]]:
        return [pod for pod in get(f"pods -l app={self.kind}")["items"] if "deletionTimestamp" not in pod["metadata"]]

    def names(self) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.pods()}

    def is_rolled_out(self) -> bool:
        def is_ready(pod: dict[str, Any]) -> bool:
            is_new = {"name": "RELEASE", "value": str(len(self.ready))} in pod["spec"]["containers"][0]["env"]
            return is_new and any(it["ready"] for it in pod["status"].get("containerStatuses", []))

        if len(self.ready) < len(self.applied) and sum(map(is_ready, self.pods())) == REPLICAS:
            self.ready.append(time.time())
        return len(self.ready) == len(self.applied)

    def tasks(self) -> list[Task]:
        tasks: dict[str, Task] = {}
        for event, task, pod, release, at in map(str.split, self.ledger.read_text().splitlines()):
            if event == "started":
                tasks[task] = Task(pod, int(release), float(at))
            else:
                tasks[task].finished = float(at)
        return list(tasks.values())

    def outdated_tasks(self, deadlines: list[float]) -> int:
        """Counts the tasks that a release has started after the deadline of the next one."""
        return sum(task.release < RELEASES and task.started > deadlines[task.release + 1] for task in self.tasks())

    def scale_in(self) -> "ScaleIn":
        before, began = self.names(), time.time()
        sh(f"kubectl scale {self.kind}/{self.kind} --replicas={REMAINING}")
        scaled = time.time()
        until("the workers are chosen", lambda: len(self.names()) == REMAINING)
        tasks, kept = self.tasks(), self.names()
        start = began - PROBE_AGE_SECONDS
        moments = [start + step / 10 for step in range(int((scaled + 1 - start) * 10))]

        def loads(pod: str) -> list[int]:
            return [sum(task.pod == pod and task.started <= at < task.finished for task in tasks) for at in moments]

        return ScaleIn([loads(pod) for pod in before - kept], [loads(pod) for pod in kept])


class ScaleIn(NamedTuple):
    """The loads of each worker during the seconds before a scale-in."""

    chosen: list[list[int]]
    kept: list[list[int]]

    def is_least_loaded(self) -> bool:
        return all(min(chosen) <= max(kept) for chosen, kept in itertools.product(self.chosen, self.kept))

    def __str__(self) -> str:
        return " | ".join(str(sorted(loads[-1] for loads in workers)) for workers in self)


@contextmanager
def steady_load(submit: Submit, queues: list[str], seed: int) -> Iterator[None]:
    rng, stop = random.Random(seed), threading.Event()

    def send() -> None:
        while not stop.wait(TASK_INTERVAL):
            seconds = rng.randint(*TASK_SECONDS)
            for queue in queues:
                submit(queue, seconds)

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
        assert thread.is_alive(), "the load has stopped"
    finally:
        stop.set()
        thread.join()


def compare(example: str, seed: int) -> list[str]:
    """Prints the table's rows for one example, and returns how the Fleet was worse."""
    with tempfile.TemporaryDirectory() as directory, ENGINES[example].server(directory) as submit:
        workloads = [Workload(example, kind, Path(directory)) for kind in ("fleet", "deployment")]
        with steady_load(submit, [it.kind for it in workloads], seed):
            for _ in range(1 + RELEASES):
                for workload in workloads:
                    workload.release()
                until("the new workers are Ready", lambda: sum(it.is_rolled_out() for it in workloads) == len(workloads))
                sh(f"{EVENKEEL} wait fleet --timeout 1m")
                time.sleep(PAUSE_SECONDS)
            scale_ins = [workload.scale_in() for workload in workloads]
            time.sleep(HANDOVER_SECONDS)
        sh("kubectl scale fleet/fleet deployment/deployment --replicas=0")
        until("all workers have exited", lambda: not get("pods -l 'app in (fleet,deployment)'")["items"])
        sh("kubectl delete fleet/fleet deployment/deployment")
        cut_off = [sum(task.finished == float("inf") for task in it.tasks()) for it in workloads]
        late = [it.outdated_tasks([at + HANDOVER_SECONDS for at in it.ready]) for it in workloads]
        for workload, *results in zip(workloads, cut_off, late, scale_ins, strict=True):
            assert {task.release for task in workload.tasks()} == set(range(1 + RELEASES)), "a release has had no task"
            counts = [len(workload.tasks()), results[0], workload.outdated_tasks(workload.applied), *results[1:]]
            print(f"| {example} | {workload.kind} |", " | ".join(map(str, counts)), "|", flush=True)
    checks = [
        (cut_off[0] == 0, "has cut off tasks"),
        (late[0] <= late[1], "has let old releases take more tasks"),
        (scale_ins[0].is_least_loaded(), f"has not chosen the least loaded workers: {scale_ins[0]!r}"),
    ]
    return [f"with {example}, the Fleet {problem}" for holds, problem in checks if not holds]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="the seed of the tasks' durations")
    parser.add_argument("--example", choices=ENGINES, help="the only example to run")
    args = parser.parse_args()
    install_operator()
    columns = ["example", "workload", "tasks", "cut off", "old release, in all", "after the handover", "chosen", "kept"]
    print("|", " | ".join(columns), "|\n|" + " --- |" * len(columns), flush=True)
    problems = [problem for example in ([args.example] if args.example else ENGINES) for problem in compare(example, args.seed)]
    sys.exit("\n".join(problems) or None)


if __name__ == "__main__":
    main()
