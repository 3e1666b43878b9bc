"""Tests when adaptive scaling starts and keeps workers of the default group."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

import pytest
from distributed import Adaptive, Client

from conftest import TIMEOUT, Gate, until
from dask_evenkeel import EvenkeelCluster
from dask_evenkeel.adaptive import EvenkeelAdaptive

MakeCluster = Callable[..., EvenkeelCluster]

#: Keys of a group whose executors run but never connect to the scheduler.
NEVER_CONNECTS = {"template": {"spec": {"containers": [{"name": "executor", "image": "none", "command": ["sleep", "600"]}]}}}


class CustomAdaptive(Adaptive):
    async def target(self) -> Any:
        return await super().target()


def demand(cluster: EvenkeelCluster, adaptive_class: type[Adaptive] = EvenkeelAdaptive, **options: Any) -> int:
    """Returns the default group's adaptive target without applying it."""
    return int(cluster.sync(cluster.adapt(adaptive_class, maximum=100, interval="1h", **options).target))


@pytest.mark.parametrize("adaptive_class", [EvenkeelAdaptive, Adaptive, CustomAdaptive])
def test_worker_starts_for_a_resource_that_other_groups_lack(make_cluster: MakeCluster, adaptive_class: type[Adaptive]) -> None:
    cluster = make_cluster(0, resources={"small": 1})
    cluster.add_worker_group("large", 1, threads_per_worker=1, resources={"large": 1})
    with Client(cluster) as client:
        client.wait_for_workers(1)
        large = cluster.workers
        cluster.adapt(adaptive_class, minimum=0, maximum=2, interval="100ms")
        assert client.submit(str, "done", resources={"small": 1}).result(timeout=TIMEOUT) == "done"
        until(lambda: cluster.target() == 0 and len(cluster.scheduler.workers) == 1)
        assert cluster.workers == large


@pytest.mark.parametrize("adaptive_class", [EvenkeelAdaptive, Adaptive])
def test_pending_workers_of_other_groups_provide_no_capacity(make_cluster: MakeCluster, adaptive_class: type[Adaptive]) -> None:
    cluster = make_cluster(0)
    cluster.add_worker_group("pending", 2, keys=NEVER_CONNECTS)
    cluster.adapt(adaptive_class, minimum=0, maximum=2, interval="100ms")
    with Client(cluster) as client:
        assert client.submit(str, "done").result(timeout=TIMEOUT) == "done"


def test_demand_counts_only_tasks_that_need_the_default_group(make_cluster: MakeCluster, gate: Gate) -> None:
    cluster = make_cluster(0, resources={"small": 1})
    cluster.add_worker_group("large", 1, threads_per_worker=16, resources={"large": 1})
    with Client(cluster) as client:
        client.wait_for_workers(1)
        (large,) = cluster.scheduler.workers.values()
        futures = [client.submit(gate.wait, "anywhere")]
        until(lambda: large.processing)
        assert demand(cluster) == 0, "the other group's worker is enough"
        futures += client.map(gate.wait, range(100), resources={"large": 1})
        until(lambda: len(large.processing) == 101)
        assert demand(cluster, target_duration="1ms") == 1, "only one of the tasks can run in the default group"
        futures += client.map(abs, range(8), resources={"small": 1})
        until(lambda: len(cluster.scheduler.unrunnable) == 8)
        assert demand(cluster, target_duration="1h") == 1
        assert demand(cluster, target_duration="1ms") == 8, "the other group's threads don't count for these tasks"
        gate.open()


def test_busy_worker_is_kept_beside_an_idle_one_of_another_group(make_cluster: MakeCluster, gate: Gate) -> None:
    cluster = make_cluster(1)
    with Client(cluster) as client:
        running = client.submit(gate.wait, 7)
        until(lambda: any(worker.processing for worker in cluster.scheduler.workers.values()))
        cluster.add_worker_group("other", 1, threads_per_worker=1)
        client.wait_for_workers(2)
        assert demand(cluster) == demand(cluster, Adaptive) == 1
        gate.open()
        assert running.result() == 7


def test_tasks_for_an_empty_group_cause_one_warning(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(0)
    cluster.add_worker_group("gpu", 0, resources={"GPU": 1})
    cluster.adapt(minimum=0, maximum=2, interval="50ms")
    with Client(cluster) as client:
        waiting = client.submit(str, "done", resources={"GPU": 1})
        until(lambda: "use scale(n, worker_group='gpu')" in caplog.text)
        time.sleep(0.5)
        assert caplog.text.count("tasks are waiting for resources {'GPU': 1}") == 1
        assert cluster.target() == 0
        assert not waiting.done()


def test_resources_in_worker_args_count_for_the_default_group(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(0, worker_args=["--resources", "GPU=1"])
    cluster.add_worker_group("gpu", 1, resources={"GPU": 1}, keys=NEVER_CONNECTS)
    with Client(cluster) as client:
        waiting = client.submit(str, "done", resources={"GPU": 1})
        until(lambda: waiting.key in cluster.scheduler.tasks)
        assert demand(cluster) == 1


@pytest.mark.parametrize(
    ("direct", "adaptive_class", "pending_group"),
    [(False, EvenkeelAdaptive, False), (True, EvenkeelAdaptive, True), (False, Adaptive, False)],
)
def test_scatter_starts_a_worker(
    make_cluster: MakeCluster, direct: bool, adaptive_class: type[Adaptive], pending_group: bool
) -> None:
    cluster = make_cluster(0)
    if pending_group:
        cluster.add_worker_group("pending", 1, keys=NEVER_CONNECTS)
    cluster.adapt(adaptive_class, minimum=0, maximum=2, interval="100ms")
    with Client(cluster) as client:
        (numbers,) = client.scatter([(1, 2, 3)], direct=direct, timeout=TIMEOUT)
        assert cluster.target() == 1
        assert client.submit(sum, numbers).result(timeout=TIMEOUT) == 6
        numbers.release()
        until(lambda: cluster.target() == 0)


def test_scatter_that_timed_out_is_no_longer_counted(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(0)
    with Client(cluster) as client, pytest.raises(TimeoutError):
        client.scatter([1], timeout=0.1)
    assert demand(cluster) == 0
