"""Tests that removing workers keeps actors and data, and ends even if a result cannot move."""

from __future__ import annotations

import threading
import uuid
from collections.abc import Callable
from typing import Any

import pytest
from distributed import Adaptive, Client, wait

from conftest import TIMEOUT, until
from dask_evenkeel import EvenkeelCluster
from dask_evenkeel.adaptive import EvenkeelAdaptive

MakeCluster = Callable[..., EvenkeelCluster]


def start_actor(client: Client, worker: str) -> Any:
    class Greeter:
        def greet(self) -> str:
            return "hello"

    future = client.submit(Greeter, actor=True, workers=[worker], pure=False)
    wait(future, TIMEOUT)
    return future


@pytest.mark.parametrize("adaptive_class", [EvenkeelAdaptive, Adaptive])
def test_adapt_keeps_actors_and_empty_data(make_cluster: MakeCluster, adaptive_class: type[Adaptive]) -> None:
    cluster = make_cluster(3)
    with Client(cluster) as client:
        actors = [start_actor(client, name) for name in ("1-2", "1-3")]
        data = client.scatter(b"", workers=["1-3"])
        adaptive = cluster.adapt(adaptive_class, minimum=0, maximum=3, interval="20ms")
        until(lambda: len(cluster.scheduler.workers) == 2)
        assert cluster.sync(adaptive.target) == 2
        assert [actor.result().greet().result(TIMEOUT) for actor in actors] == ["hello"] * 2
        client.cancel(actors)
        until(lambda: len(cluster.scheduler.workers) == 1)
        assert cluster.sync(adaptive.target) == 1
        assert data.result(TIMEOUT) == b""
        data.release()
        until(lambda: not cluster.scheduler.workers)


def test_only_scale_removes_an_actor_and_the_data_beside_it_moves(
    make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture
) -> None:
    cluster = make_cluster(2)
    with Client(cluster) as client:
        actors = [start_actor(client, name) for name in cluster.workers]
        data = [client.scatter(name, workers=[name]) for name in sorted(cluster.workers)]
        cluster.adapt(maximum=1, interval="20ms")
        until(lambda: cluster._draining and len(cluster.scheduler.running) == 1)
        (staying,) = cluster.scheduler.running
        until(lambda: all(cluster.scheduler.tasks[item.key] in staying.has_what for item in data))
        assert [actor.result().greet().result(TIMEOUT) for actor in actors] == ["hello"] * 2
        assert len(cluster.scheduler.workers) == 2
        cluster.scale(1)
        until(lambda: len(cluster.scheduler.workers) == 1)
        assert client.gather(data) == ["1-1", "1-2"]
    assert "is removed with its actors: Greeter" in caplog.text


def test_result_that_cannot_be_pickled_is_computed_again(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(2)
    with Client(cluster) as client:
        there: dict[str, Any] = {"workers": ["1-1"], "allow_other_workers": True, "pure": False}
        lock = client.submit(lambda: threading.Lock(), key="lock", **there)
        others = client.map(lambda _: uuid.uuid4().hex, range(8), **there)
        before = client.gather(others)
        wait(lock)
        assert client.who_has([lock])["lock"] == (cluster.workers["1-1"],)
        cluster.scale_down(["1-1"])
        until(lambda: len(cluster.scheduler.workers) == 1)
        assert client.submit(lambda held: held.locked(), lock).result(TIMEOUT) is False
        assert client.gather(others) == before
    assert "cannot be pickled: lock; Dask will compute them again" in caplog.text


def test_result_that_can_neither_move_nor_be_computed_keeps_its_worker(
    make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture
) -> None:
    cluster = make_cluster(2)
    with Client(cluster) as client:
        source = client.scatter(1, workers=["1-1"])
        lock = client.submit(lambda _: threading.Lock(), source, workers=["1-1"])
        wait(lock)
        source.release()
        until(lambda: not any(cluster.scheduler.tasks[key].who_has for key in cluster.scheduler.tasks.keys() & {source.key}))
        cluster.scale_down(["1-1"])
        until(lambda: "the worker stays until they are released" in caplog.text)
        assert lock.status == "finished"
        lock.release()
        until(lambda: len(cluster.scheduler.workers) == 1)
