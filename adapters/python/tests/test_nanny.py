"""Tests the duties of Dask's nanny, which the cluster and its worker program take over."""

from __future__ import annotations

import asyncio
import atexit
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import dask.config
import psutil
import pytest
from distributed import Client, NannyPlugin, WorkerPlugin, get_worker
from distributed.diagnostics.plugin import Environ

from conftest import TIMEOUT, until
from dask_evenkeel import EvenkeelCluster, WorkersFailed

MakeCluster = Callable[..., EvenkeelCluster]


def is_running(pid: int) -> bool:
    try:
        return bool(psutil.Process(pid).status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False


def test_leaking_worker_is_replaced_by_default(
    make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("dask_evenkeel.scaling.MEMORY_LIMIT", 400 << 20)

    def step(number: int) -> int:
        if number == 2 and get_worker().name == "1-1":  # ends between 95% and 100% of the limit
            vars(get_worker())["leak"] = b"x" * ((390 << 20) - psutil.Process().memory_info().rss)
            time.sleep(TIMEOUT)
        return number

    with Client(make_cluster(1)) as client:
        assert [future.result(TIMEOUT) for future in client.map(step, range(5))] == list(range(5))
    assert re.search(r"1-1 was lost: oom_killed, by SIGKILL\nkilled: .* exceeded the limit of 380 MiB", caplog.text)


def test_termination_can_be_turned_off(make_cluster: MakeCluster) -> None:
    def allocate() -> int:
        data = b"x" * (300 << 20)
        time.sleep(0.5)
        return len(data)

    with dask.config.set({"distributed.worker.memory.terminate": False}):
        cluster = make_cluster(1, memory_limit="300MiB")
    with Client(cluster) as client:
        assert client.submit(allocate).result(TIMEOUT) == 300 << 20


def test_workers_clean_up_when_they_are_removed(make_cluster: MakeCluster, tmp_path: Path) -> None:
    class Flushes(WorkerPlugin):
        async def teardown(self, worker: Any) -> None:
            await asyncio.sleep(2.1)
            atexit.register((tmp_path / f"flushed-{worker.name}").touch)

    cluster = make_cluster(2)
    with Client(cluster) as client:
        client.register_plugin(Flushes())
    cluster.scale_down(["1-1"])
    until((tmp_path / "flushed-1-1").exists)
    cluster.close()
    assert (tmp_path / "flushed-1-2").exists()


def test_restart_ends_subprocesses_and_stuck_workers(make_cluster: MakeCluster, tmp_path: Path) -> None:
    def start_subprocesses() -> list[int]:
        orphan = subprocess.check_output("sleep 600 >/dev/null & echo $!", shell=True)
        return [subprocess.Popen(["sleep", "600"], start_new_session=True).pid, int(orphan)]

    def spin() -> None:
        (tmp_path / "spins").touch()
        re.match("(a+)+$", "a" * 99 + "b")

    cluster = make_cluster(2)
    with Client(cluster) as client:
        pids = [pid for started in client.run(start_subprocesses).values() for pid in started]
        pids.append(client.submit(os.getpid, workers=["1-2"]).result(TIMEOUT))
        stuck = client.submit(spin, workers=["1-2"])
        until((tmp_path / "spins").exists)
        client.restart(timeout=TIMEOUT / 2)
        assert stuck.cancelled()
        assert sorted(cluster.workers) == ["1-1", "1-3"]
        until(lambda: not any(map(is_running, pids)), 2)
        assert client.submit(lambda: psutil.Process().children(), workers=["1-1"]).result(TIMEOUT) == []


def test_late_workers_have_a_plugins_variables_from_their_start(make_cluster: MakeCluster) -> None:
    class Counts(NannyPlugin):
        def setup(self, nanny: Any) -> None:
            vars(os)["setups"] = vars(os).get("setups", 0) + 1

    def observe() -> tuple[int, str, int]:
        return time.localtime(0).tm_hour, vars(os)["preloaded"], vars(os)["setups"]

    cluster = make_cluster(1, env={"TZ": "UTC0"}, preload="import os; os.preloaded = os.environ['TZ']")
    with Client(cluster) as client:
        client.register_plugin(Counts())
        cluster.scale(2)  # this worker starts while the plugin is registered
        client.register_plugin(Environ({"TZ": "JST-9"}))
        cluster.scale(3)
        client.wait_for_workers(3, TIMEOUT)
        assert list(client.run(observe).values()) == [(9, "JST-9", 1)] * 3


def test_frozen_starting_worker_does_not_block_a_plugin(
    make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("dask_evenkeel.scheduler.STARTING_WORKERS_TIMEOUT", 0.2)
    frozen = tmp_path / "frozen"
    preload = f"""
import os, signal
def dask_setup(worker):
    if not os.path.lexists({str(frozen)!r}):
        os.symlink(str(os.getpid()), {str(frozen)!r})
        os.kill(os.getpid(), signal.SIGSTOP)
"""
    cluster = make_cluster(0, env={"TZ": "UTC0"}, preload=preload)
    with Client(cluster) as client:
        cluster.scale(1)
        until(frozen.is_symlink)
        worker = psutil.Process(int(os.readlink(frozen)))
        until(lambda: worker.status() == psutil.STATUS_STOPPED)
        client.register_plugin(Environ({"TZ": "JST-9"}))
        worker.resume()
        # Only a restart applies the time zone.
        until(lambda: client.submit(lambda: time.localtime(0).tm_hour, pure=False).result(TIMEOUT) == 9)
        assert list(cluster.workers) == ["1-1"]


def test_deleted_directory_is_named(make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    directory = tmp_path / "notebooks"
    directory.mkdir()
    monkeypatch.chdir(directory)
    cluster = make_cluster(0)
    with Client(cluster) as client:
        directory.rmdir()
        with pytest.raises(FileNotFoundError, match=re.escape(str(directory))):
            make_cluster(0)
        os.chdir(tmp_path)
        cluster.scale(1)
        with pytest.raises(WorkersFailed, match=re.escape(str(directory))):
            client.wait_for_workers(1, TIMEOUT)


def test_late_workers_ignore_later_changes_in_the_program(
    make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    cluster = make_cluster(1)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LATER", "1")
    with Client(cluster) as client, dask.config.set({"later": 1, "distributed.nanny.environ": {"NANNY": "1"}}):
        first = cluster._run
        assert first
        first.process.kill()
        until(lambda: cluster._run is not first)
        cluster.scale(2)
        client.wait_for_workers(2, TIMEOUT)
        seen = client.run(lambda: (os.getcwd(), os.getenv("LATER"), os.getenv("NANNY"), dask.config.get("later", None)))
        assert len(set(seen.values())) == 1
        assert "1-1" in cluster.workers


@pytest.mark.parametrize("hired", [False, True])
def test_prints_are_in_the_log_also_after_a_crash(
    make_cluster: MakeCluster, make_pool: Callable[..., Any], monkeypatch: pytest.MonkeyPatch, hired: bool
) -> None:
    def crash() -> None:
        for number in range(500):
            print("line", number)
        print("last words", end="")
        os.abort()

    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    pool = make_pool(1).reference() if hired else None
    cluster = make_cluster(1, pool=pool, scheduler_options={"dashboard_address": ":0", "allowed_failures": 0})
    with Client(cluster) as client:
        client.submit(print, "row", 17, "is bad").result(TIMEOUT)
        until(lambda: "row 17 is bad" in cluster.worker_log("1-1"))
        assert client.submit(crash).exception(TIMEOUT)
        until(lambda: "1-1" in cluster._terminated)
        assert all(text in cluster.worker_log("1-1") for text in ("row 17 is bad", "line 0\n", "line 499\n", "last words"))
