"""The Dask programs of test_differential.py. `dask_programs.py CLASS [OPTIONS]` runs them, and writes `outcomes.json`.

`CLASS` is `LocalCluster` or `EvenkeelCluster`, and `OPTIONS` are the arguments of a `Pool` as JSON.
"""

from __future__ import annotations

import asyncio
import importlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import dask.bag
import dask.config
from distributed import Client, LocalCluster, WorkerPlugin, get_worker, worker_client
from distributed.diagnostics.plugin import Environ

from dask_evenkeel import EvenkeelCluster, Pool

TIMEOUT = 90
WORKERS = 2
MEMORY_LIMIT = 300 << 20
PROGRAMS: list[Callable[[Client], Any]] = []
program = PROGRAMS.append


def on_each_worker(client: Client, function: Callable[[], Any]) -> list[Any]:
    client.wait_for_workers(WORKERS, TIMEOUT)
    return [client.submit(function, workers=[worker], pure=False).result(TIMEOUT) for worker in client.nthreads()]


@program
def shuffles(client: Client) -> Any:
    words = dask.bag.from_sequence([f"word{number % 7}" for number in range(100)], npartitions=4)
    return sorted(words.groupby(str.upper, shuffle="tasks").map(lambda group: (group[0], len(group[1]))).compute())


@program
def uses_relative_paths(client: Client) -> Any:
    lines = client.submit(lambda: Path("input.txt").read_text().split()).result(TIMEOUT)
    client.gather(client.map(lambda line: Path(f"{line}.out").write_text(line.upper()), lines))
    return dask.bag.read_text("*.out").compute()


@program
def imports_a_module_beside_the_script(client: Client) -> Any:
    return on_each_worker(client, importlib.import_module("beside").origin)


@program
def reads_variables_and_settings(client: Client) -> Any:
    def read() -> Any:
        variables = [os.environ.get(name) for name in ("BROKER_URL", "OMP_NUM_THREADS")]
        return variables, time.localtime(0).tm_hour, tempfile.gettempdir(), hash("key"), dask.config.get("custom.answer")

    return on_each_worker(client, read), on_each_worker(client, lambda: get_worker().memory_manager.memory_limit)


@program
def submits_from_a_task(client: Client) -> Any:
    def outer(numbers: list[int]) -> Any:
        with worker_client() as inner:
            return inner.submit(sum, numbers).result()

    return client.submit(outer, client.scatter([[1, 2, 3]])[0]).result(TIMEOUT)


@program
def calls_an_actor(client: Client) -> Any:
    class Counter:
        count = 0

        def add(self) -> int:
            self.count += 1
            return self.count

    counter: Any = client.submit(Counter, actor=True).result(TIMEOUT)
    return [counter.add().result(TIMEOUT) for _ in range(2)]


@program
def raises(client: Client) -> Any:
    return client.submit(lambda: Path("missing.txt").read_text()).result(TIMEOUT)


@program
def restarts_during_a_stuck_task(client: Client) -> Any:
    def spin() -> None:
        Path("spins").touch()
        re.match("(a+)+$", "a" * 99 + "b")

    def leave_traces() -> None:
        os.environ["TRACE"] = "1"
        os.chdir("/")

    client.wait_for_workers(WORKERS, TIMEOUT)
    first, second = client.nthreads()
    client.run(leave_traces, workers=[first])
    stuck = client.submit(spin, workers=[second])
    while not os.path.exists("spins"):
        time.sleep(0.02)
    client.restart(timeout=TIMEOUT)
    return stuck.cancelled(), on_each_worker(client, lambda: (os.getenv("TRACE"), os.getcwd()))


@program
def runs_a_subprocess_above_the_memory_limit(client: Client) -> Any:
    command = [sys.executable, "-c", f"import time; data = b'x' * {MEMORY_LIMIT}; time.sleep(1.5)"]
    return client.submit(subprocess.call, command).result(TIMEOUT)


@program
def exceeds_the_memory_limit(client: Client) -> Any:
    def allocate() -> Any:
        data = b"x" * MEMORY_LIMIT
        return re.match("(a+)+$", "a" * 99 + "b"), len(data)  # holds the GIL

    return client.submit(allocate).result(TIMEOUT)


@program
def adds_a_worker_after_plugins(client: Client) -> Any:
    class ReadsVariable(WorkerPlugin):
        def setup(self, worker: Any) -> None:
            worker.region = os.getenv("REGION")

    client.wait_for_workers(WORKERS, TIMEOUT)
    first, environ = set(client.nthreads()), Environ({"REGION": "north"})
    environ.restart = False  # a nanny that restarts its worker twice in quick succession can lose it
    client.register_plugin(ReadsVariable())
    client.register_plugin(environ)
    assert client.cluster
    client.cluster.scale(WORKERS + 1)
    client.wait_for_workers(WORKERS + 1, TIMEOUT)
    late = list(client.nthreads().keys() - first)
    return client.submit(lambda: (os.getenv("REGION"), vars(get_worker())["region"]), workers=late).result(TIMEOUT)


@program
def writes_files_at_teardown(client: Client) -> Any:
    class Flushes(WorkerPlugin):
        async def teardown(self, worker: Any) -> None:
            await asyncio.sleep(0.5)
            with open("flushed", "a") as file:  # noqa: ASYNC230
                file.write("flushed\n")

    client.register_plugin(Flushes())
    client.close()
    assert client.cluster
    client.cluster.close()
    return Path("flushed").read_text().split()


def outcome(function: Callable[[Client], Any], client: Client) -> Any:
    try:
        return {"result": function(client)}
    except Exception as error:
        return {"error": type(error).__name__, "message": re.sub(r"\w+://[\d.:]+|[0-9a-f]{32}", "…", str(error))}


def main(class_name: str, pool: str = "") -> None:
    dask.config.set({"custom.answer": 42, "distributed.scheduler.allowed-failures": 0})
    # This long after a restart, `LocalCluster` closes a nanny for good if its worker happens to be restarting again.
    dask.config.set({"distributed.deploy.lost-worker-timeout": "1h"})
    cluster_class: Any = {"LocalCluster": LocalCluster, "EvenkeelCluster": EvenkeelCluster}[class_name]
    options = {"threads_per_worker": 1, "memory_limit": MEMORY_LIMIT, "dashboard_address": "127.0.0.1:0"}
    with cluster_class(n_workers=WORKERS, **options, **({"pool": Pool(**json.loads(pool))} if pool else {})) as cluster:
        client = Client(cluster)
        outcomes = {function.__name__: outcome(function, client) for function in PROGRAMS}
    Path("outcomes.json").write_text(json.dumps(outcomes))


if __name__ == "__main__":
    main(*sys.argv[1:])
