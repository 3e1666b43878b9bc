"""Tests that a cluster shows its fleet's verdict, and the evidence for lost workers."""

from __future__ import annotations

import sys
from collections.abc import Callable

import pytest
from distributed import Client
from distributed.exceptions import WorkerStartTimeoutError

from conftest import TIMEOUT, Gate, until
from dask_evenkeel import EvenkeelCluster, Fleet, FleetError, WorkersFailed, pending

MakeCluster = Callable[..., EvenkeelCluster]


@pytest.fixture(autouse=True)
def _check_often(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pending, "PENDING_CHECK_INTERVAL", 0.1)


def fleet_of(cluster: EvenkeelCluster) -> Fleet:
    assert cluster._run
    return Fleet(cluster._run.url, cluster._run.token)


def test_suspension_is_shown(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(0)
    fleet = fleet_of(cluster)
    assert "suspended" in fleet.suspend()
    with pytest.raises(FleetError, match="suspended") as refusal:
        fleet.resume()
    assert refusal.value.status == 409
    cluster.scale(1)
    condition = until(lambda: fleet.status()["verdict"]["conditions"])[0]
    until(lambda: condition["message"] in caplog.text and condition["remedy"] in caplog.text)
    assert "Fleet: suspended" in cluster._scaling_status()
    with pytest.raises(WorkerStartTimeoutError) as timeout:
        cluster.wait_for_workers(1, timeout=0.5)
    if sys.version_info >= (3, 11):
        assert timeout.value.__notes__[0].startswith("The fleet is suspended")
    assert sum(condition["message"] in message for message in caplog.messages) == 1


def test_healthy_cluster_logs_nothing(make_cluster: MakeCluster, gate: Gate, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(1)
    with Client(cluster) as client:
        task = client.submit(gate.wait, 7)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        cluster.scale(0)
        until(lambda: "may still have a task (no time limit)" in cluster._scaling_status())
        cluster.scale(1)
        gate.open()
        assert task.result(TIMEOUT) == 7
        until(lambda: "Fleet: at target" in cluster._scaling_status())
    assert [record.getMessage() for record in caplog.records if record.name == "dask_evenkeel.cluster"] == []


def test_cut_task_is_reported(make_cluster: MakeCluster, gate: Gate, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(1, config={"drain_timeout": "1s"})
    with Client(cluster) as client:
        task = client.submit(gate.wait, 7)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        cluster.scale(0)
        message = until(lambda: next((message for message in caplog.messages if "worker 1-1 was lost" in message), None))
        assert "cut" in message
        assert "drain_timeout" in message
        assert not task.done()


def test_startup_error_ends_with_the_end_of_the_output(make_cluster: MakeCluster) -> None:
    preload = "import os\nfor n in range(2000): print('loading module', n)\nprint('KeyError: DATABASE_URL')\nos._exit(3)"
    with pytest.raises(WorkersFailed, match=r"(?s)is failing.*What to do.*exit code 3.*module 1999\nKeyError: DATABASE_URL$"):
        make_cluster(1, preload=preload)


def test_limit_fails_waiting_tasks(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, config={"max_executor_hours": 0.0003})
    fleet = fleet_of(cluster)
    until(lambda: fleet.status()["verdict"]["action"] != "none")
    fleet.kill("1-1")
    with Client(cluster) as client:
        until(lambda: not cluster.scheduler.workers)
        with pytest.raises(WorkersFailed, match="max_executor_hours"):
            client.submit(abs, -1).result(TIMEOUT)
