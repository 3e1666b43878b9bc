"""Tests workers that are hired from a pool."""

from __future__ import annotations

import os
import sys
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import dask.config
import pytest
from distributed import get_worker

from conftest import until
from dask_evenkeel import EvenkeelCluster, Fleet, Pool, Run, WorkersFailed


@pytest.fixture
def pool(tmp_path: Path) -> Iterator[tuple[Pool, Fleet]]:
    command = [sys.executable, "-m", "dask_evenkeel.standby", "wave"]
    group = {"target": 2, "pool": True, "command": command, "inherit_env": "all"}
    run = Run(tmp_path, {"fleet": f"warm-{uuid.uuid4().hex[:8]}", "cluster": "process", "groups": {"dask": group}})
    yield Pool(run.url, token_file=tmp_path / "token"), Fleet(run.url, run.token)
    run.end()


def test_hired_workers_run_tasks_and_are_released(pool: tuple[Pool, Fleet], make_cluster: Callable[..., EvenkeelCluster]) -> None:
    pool_ref, fleet = pool
    with dask.config.set({"custom.path": Path("/data")}):
        cluster = make_cluster(1, pool=pool_ref, env={"CUSTOM": "a $(b)"}, security=True)
    client = cluster.get_client()
    assert client.submit(lambda: dask.config.get("custom.path")).result() == Path("/data")

    def inspect_worker() -> tuple[str, str, str, bool]:
        print("printed by a task", flush=True)
        return str(get_worker().name), os.environ["EVENKEEL_GROUP"], os.environ["CUSTOM"], "wave" in sys.modules

    assert client.submit(inspect_worker).result() == ("1-1", "dask", "a $(b)", True)
    until(lambda: "printed by a task" in cluster.worker_log("1-1"))

    # An executor that the pool reclaims is drained like any other worker, so its results move.
    held = client.submit(lambda: uuid.uuid4().hex)
    before = held.result()
    fleet.release(client.submit(os.getenv, "EVENKEEL_EXECUTOR_ID").result())
    until(lambda: list(cluster.workers) == ["1-2"] and len(cluster.scheduler.workers) == 1)
    assert held.result() == before
    cluster.close()
    until(lambda: [executor["id"] for executor in fleet.executors() if executor["registered"]] == ["1-3", "1-4"])


def test_pool_rejection_is_raised_with_its_reason(pool: tuple[Pool, Fleet]) -> None:
    with pytest.raises(WorkersFailed, match="requires a token"):
        EvenkeelCluster(2, pool=pool[0].name, dashboard_address=None)
