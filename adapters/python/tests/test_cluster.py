"""End-to-end tests of `EvenkeelCluster` with a real scheduler and worker processes, including failures."""

from __future__ import annotations

import asyncio
import os
import random
import signal
import sys
import threading
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import dask.config
import pytest
from dask.system import CPU_COUNT
from distributed import Adaptive, Client, KilledWorker, Worker, get_client, wait
from distributed.core import Status
from distributed.diagnostics.plugin import Environ, UploadDirectory
from sortedcontainers import SortedDict  # type: ignore[import-untyped]

from conftest import Gate, until
from dask_evenkeel import AsyncFleet, EvenkeelCluster, Fleet, FleetError, Notice, WorkersFailed, pending

MakeCluster = Callable[..., EvenkeelCluster]


def record_run(number: int, file: str, first: Callable[[int], Any] = abs) -> int:
    """A task that appends a line to `file` on every run."""
    first(number)
    with open(file, "a") as lines:
        lines.write(f"{number}\n")
    return number * number


def worker_kind() -> str:
    return os.environ["KIND"]


def pids(client: Client) -> dict[str, int]:
    return {client.scheduler_info(n_workers=-1)["workers"][at]["name"]: pid for at, pid in client.run(os.getpid).items()}


def test_scaling_down_loses_no_results(make_cluster: MakeCluster, gate: Gate, tmp_path: Path) -> None:
    cluster = make_cluster(4)
    lines = tmp_path / "lines"
    with Client(cluster) as client:
        results = client.map(record_run, range(200), file=str(lines))
        wait(results)
        busy = client.map(
            record_run, range(1000, 1012), file=str(lines), first=gate.wait
        )  # some are queued on the workers to be removed
        until(lambda: sum(len(worker.executing) for worker in cluster.scheduler.workers.values()) == 4)
        cluster.scale(2)
        until(lambda: len(cluster.scheduler.running) == 2)
        gate.open()
        until(lambda: len(cluster.scheduler.workers) == 2)
        assert sum(client.gather(results)) == sum(number * number for number in range(200))
        assert client.gather(busy) == [number * number for number in range(1000, 1012)]
    ran = lines.read_text().split()
    assert len(ran) == len(set(ran)) == 212, "nothing was computed twice"


def test_killing_random_workers_loses_no_results(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(3)
    done = threading.Event()
    rng = random.Random(7)
    killed: list[str] = []

    def kill(client: Client) -> None:
        while not done.wait(0.5):
            name, pid = rng.choice(sorted(pids(client).items()))
            os.kill(pid, signal.SIGKILL)
            killed.append(name)
            until(lambda: killed[-1] not in cluster.workers and len(cluster._connected()) == 3)

    def slow(number: int) -> int:
        time.sleep(0.02)
        return number + 1

    with Client(cluster) as client:
        killer = threading.Thread(target=kill, args=[client])
        killer.start()
        try:
            while len(killed) < 2:
                first = client.map(slow, range(100), pure=False)
                assert sum(client.gather(client.map(slow, first, pure=False))) == sum(range(100)) + 200
        finally:
            done.set()
            killer.join()
    assert "Killed" in cluster.worker_log(killed[0])


def test_workers_survive_when_evenkeel_is_killed(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(2)
    with Client(cluster) as client:
        before = pids(client)
        held = client.submit(lambda: "kept")
        wait(held)
        first = cluster._run
        assert first
        first.process.kill()
        until(lambda: cluster._run is not first)
        cluster.scale(3)
        client.wait_for_workers(3)
        after = pids(client)
        assert before.items() <= after.items()
        assert held.result() == "kept"
        name, pid = next(iter(before.items()))
        os.kill(pid, signal.SIGKILL)
        until(lambda: name not in cluster.workers and len(cluster._connected()) == 3)


def test_supervision_survives_control_api_errors(make_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    errors, notices = [FleetError(500, "no"), asyncio.TimeoutError()], AsyncFleet.notices

    def failing_notices(*args: Any, **options: Any) -> AsyncIterator[Notice]:
        if errors:
            raise errors.pop()
        return notices(*args, **options)

    monkeypatch.setattr(AsyncFleet, "notices", failing_notices)
    cluster = make_cluster(1)
    first = cluster._run
    assert first
    until(lambda: not errors)
    first.process.kill()
    until(lambda: cluster._run is not first)


def test_fleet_is_not_restarted_after_external_shutdown(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1)
    run = cluster._run
    assert run
    with Client(cluster) as client:
        Fleet(run.url, run.token).shutdown()
        until(lambda: run.wait(0) and not cluster._connected())
        with pytest.raises(WorkersFailed, match="the fleet was shut down"):
            client.submit(sum, [1, 2]).result(timeout=60)


def test_workers_restart_in_place(make_cluster: MakeCluster, gate: Gate) -> None:
    cluster = make_cluster(2)

    def mark() -> bool:
        was_marked = hasattr(os, "marked") or "MARKED" in os.environ
        os.marked, os.environ["MARKED"] = True, "1"  # type: ignore[attr-defined]
        return was_marked

    with Client(cluster) as client:
        before = pids(client)
        for _ in range(2):
            assert set(client.run(mark).values()) == {False}
            client.restart()
            assert pids(client) == before, "workers restart in the same process"
        busy = client.submit(gate.wait, 7)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        client.restart_workers(list(before))
        gate.open()
        assert busy.result() == 7
        assert busy.key in cluster.scheduler.tasks
        assert cluster.scheduler.tasks[busy.key].suspicious == 0


def test_nanny_plugins_run_in_workers(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(1)
    package = tmp_path / "sent_along"
    package.mkdir()
    (package / "sent_along.py").write_text("ANSWER = 42")

    def read_env_and_module() -> tuple[str, int]:
        import sent_along  # type: ignore[import-not-found]

        return os.environ["KIND"], sent_along.ANSWER

    with Client(cluster) as client:
        client.register_plugin(UploadDirectory(package, update_path=True))
        client.register_plugin(Environ({"KIND": "plain"}))  # this plugin restarts the workers
        connected = pids(client)
        assert client.submit(read_env_and_module).result() == ("plain", 42)
        assert client.restart_workers(list(connected)) == dict.fromkeys(connected, "OK")
        assert client.submit(read_env_and_module, pure=False).result() == ("plain", 42)


def test_adapt_follows_the_load(make_cluster: MakeCluster, gate: Gate) -> None:
    cluster = make_cluster(0)
    adaptive = cluster.adapt(minimum=0, maximum=3, interval="100ms", target_duration="100ms")
    with Client(cluster) as client:
        work = client.map(gate.wait, range(40))
        until(lambda: len(cluster._connected()) == 3)
        gate.open()
        assert client.gather(work) == list(range(40))
        del work
        until(lambda: not cluster._connected())
        assert client.submit(lambda: 1).result() == 1
    cluster.scale(1)
    cluster.sync(adaptive.scale_down, 0)  # simulates a step that was in progress during `scale`
    time.sleep(0.5)
    assert cluster.target() == 1


def test_cores_and_memory_determine_worker_count(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(0, memory="2GiB")
    adaptive = cluster.adapt(minimum_cores=2, maximum=9, maximum_memory="7GiB")
    assert (adaptive.minimum, adaptive.maximum) == (2, 3)
    with pytest.raises(TypeError, match="minimum_jobs"):
        cluster.adapt(minimum_jobs=1)
    with pytest.raises(ValueError, match="too low for a single worker"):
        cluster.adapt(maximum_memory="1GiB")
    assert cluster.adapt().minimum == 0
    cluster.adapt().stop()
    cluster.scale(cores=1, memory="3GiB")
    assert cluster.target() == 2
    cluster.scale(0)


def test_adapt_is_limited_to_machine_capacity(make_cluster: MakeCluster, gate: Gate, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(0)
    assert cluster.adapt(maximum=3 * CPU_COUNT).maximum == 3 * CPU_COUNT, "an explicit maximum is respected"
    assert cluster.adapt(interval="100ms", target_duration="1ms").maximum == CPU_COUNT
    with Client(cluster) as client:
        slow = client.map(gate.wait, range(20 * CPU_COUNT))
        until(lambda: len(cluster._connected()) == CPU_COUNT and "limited by this machine" in caplog.text)
        gate.open()
        client.gather(slow)
    assert caplog.text.count("adaptive scaling is limited by this machine") == 1
    assert "adapt(maximum=" in caplog.text
    cluster.scale(CPU_COUNT + 1)
    assert cluster.adapt().maximum == CPU_COUNT + 1
    cluster.scale(0)
    cluster.add_worker_group("large", 0, threads_per_worker=CPU_COUNT)
    assert cluster.adapt(minimum=0).maximum == CPU_COUNT
    cluster.scale(1, worker_group="large")
    assert cluster.adapt().maximum == 1


def test_adapt_accepts_dasks_adaptive_class(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(0)
    cluster.adapt(Adaptive=Adaptive, maximum=2, interval="100ms", target_duration="1ms")
    with Client(cluster) as client:
        client.gather(client.map(time.sleep, [0.1] * 60, pure=False))
        until(lambda: not cluster._connected() and cluster.target() == 0)
        assert cluster._fleet
        assert client.submit(sum, [1, 2]).result() == 3


def test_workers_can_leave_while_they_are_listed() -> None:
    class RemovesPeer:
        def __str__(self) -> str:
            dict.pop(workers, "b")  # a SortedDict removes an item before it removes the key from its index
            return "1-1"

    workers = SortedDict(a=SimpleNamespace(name=RemovesPeer(), address="a"), b=SimpleNamespace(name="1-2", address="b"))
    cluster: Any = SimpleNamespace(scheduler=SimpleNamespace(workers=workers))
    assert list(EvenkeelCluster._connected(cluster)) == ["1-1", "1-2"]


def test_cluster_closes_with_its_scheduler(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(1, scheduler_options={"dashboard_address": ":0", "idle_timeout": "1h"})
    run = cluster._run
    assert run
    assert cluster.scheduler.idle_timeout == 3600
    cluster.scheduler.idle_timeout = 1  # set late, or the scheduler might close before the fleet starts
    until(lambda: cluster.status == Status.closed)
    assert run.wait(0), "the fleet stops when the scheduler closes"
    assert "idle-timeout-exceeded" in caplog.text


def test_connections_are_encrypted(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(2, security=True)
    with Client(cluster) as client:
        assert cluster.scheduler_address.startswith("tls://")
        assert client.submit(lambda: get_client().submit(sum, [1, 2]).result()).result(timeout=60) == 3


def test_accepts_local_cluster_arguments(make_cluster: MakeCluster, tmp_path: Path) -> None:
    setting = {
        "distributed.nanny.environ": {"KIND": "by settings", "UNSET": None},
        "distributed.nanny.preload": ["import os; os.first = 1"],
        "distributed.worker.preload": ["import os; os.second = os.first + 1"],
    }
    with dask.config.set(setting):
        cluster = make_cluster(2, interface="lo", memory_limit="1GiB", local_directory=tmp_path, worker_class=Worker)

    def inspect_worker(dask_worker: Worker) -> tuple[Any, ...]:
        settings = os.environ["KIND"], "UNSET" in os.environ, os.second  # type: ignore[attr-defined]
        return (
            *settings,
            dask_worker.memory_manager.memory_limit,
            hash("one"),
            dask_worker.local_directory.startswith(str(tmp_path)),
        )

    with Client(cluster) as client:
        (seen,) = set(client.run(inspect_worker).values())
        assert seen == ("by settings", False, 2, 1 << 30, seen[4], True)
        assert all(address.startswith("tls://127.0.0.1:") for address in client.run(os.getpid))
    for invalid in ({"imagined": 1}, {"security": "yes"}, {"processes": False}):
        with pytest.raises((TypeError, ValueError), match=next(iter(invalid))):
            make_cluster(0, **invalid)


def test_scale_down_lowers_the_target_of_the_workers_own_group(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1)
    until(lambda: len(cluster._connected()) == 1)
    default = set(cluster._connected())
    cluster.add_worker_group("large", 1)
    until(lambda: len(cluster._connected()) == 2)
    cluster.scale_down(set(cluster._connected()) - default)
    until(lambda: set(cluster._connected()) == default)
    assert (cluster.target(), cluster.target("large")) == (1, 0)


def test_a_protocol_without_tls_logs_a_warning(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    assert make_cluster(0, protocol="tcp").scheduler_address.startswith("tcp://")
    assert "anyone who can reach this cluster" in caplog.text


def test_groups_have_separate_specs_and_targets(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, env={"KIND": "plain $(HOME)"})
    cluster.add_worker_group("large", 1, resources={"LARGE": 1}, env={"KIND": "large"}, threads_per_worker=2)
    with Client(cluster) as client:
        client.wait_for_workers(2)
        assert client.submit(worker_kind, resources={"LARGE": 1}).result() == "large"
        assert sorted(client.run(worker_kind).values()) == ["large", "plain $(HOME)"]
        cluster.scale(2, worker_group="large")
        client.wait_for_workers(3)
        cluster.delete_worker_group("large")
        until(lambda: len(cluster._connected()) == 1)
        with pytest.raises(ValueError, match="unknown worker group 'large'"):
            cluster.scale(1, worker_group="large")


def test_oom_kill_is_logged(make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(1, memory="400MiB")

    def allocate() -> int:
        held = bytearray(900 << 20)
        held[:: 1 << 12] = b"1" * len(held[:: 1 << 12])
        time.sleep(600)
        return len(held)

    with Client(cluster) as client:
        allocation = client.submit(allocate)
        until(lambda: "was lost: oom_killed, by SIGKILL" in caplog.text)
        allocation.cancel()


def test_killed_worker_error_includes_the_cause(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(2)
    with Client(cluster) as client:
        with pytest.raises(KilledWorker) as error:
            client.submit(os.abort).result(timeout=60)
        if sys.version_info >= (3, 11):
            assert "was lost: app_failed, by SIGABRT" in error.value.__notes__[0]
        assert client.submit(sum, [1, 2]).result(timeout=60) == 3


def test_disconnected_worker_is_replaced(make_cluster: MakeCluster, gate: Gate) -> None:
    cluster = make_cluster(1, scheduler_options={"dashboard_address": ":0", "allowed_failures": 0})

    def disconnect(dask_worker: Any) -> None:
        async def hang(*_: Any, **__: Any) -> None:
            await asyncio.sleep(600)

        type(dask_worker).close = hang
        opened = asyncio.get_running_loop().run_in_executor(None, gate.wait, None)
        opened.add_done_callback(lambda _: dask_worker.batched_stream.comm.abort())

    with Client(cluster) as client:
        long_task = client.submit(time.sleep, 600)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        client.run(disconnect)
        gate.open()
        with pytest.raises(KilledWorker) as error:
            long_task.result(timeout=60)
        if sys.version_info >= (3, 11):
            assert "the worker lost its connection to the scheduler" in error.value.__notes__[0]
        assert client.submit(sum, [1, 2]).result(timeout=60) == 3


def test_startup_failure_is_raised(make_cluster: MakeCluster) -> None:
    with pytest.raises(WorkersFailed, match="No such option"):
        make_cluster(1, worker_args=["--no-such-option"])
    cluster = make_cluster(0, worker_args=["--no-such-option"])
    with Client(cluster) as client:
        waiting = client.submit(lambda: 1)
        cluster.scale(1)
        with pytest.raises(WorkersFailed, match="--no-such-option"):
            waiting.result(timeout=60)
        with pytest.raises(WorkersFailed, match="--no-such-option"):
            client.wait_for_workers(1)


def test_partial_startup_failure_does_not_fail_tasks(make_cluster: MakeCluster, tmp_path: Path) -> None:
    preload = tmp_path / "some_fail.py"
    preload.write_text(
        "import os, sys, time\nname = os.environ['EVENKEEL_EXECUTOR_ID']\nif name in ('1-1', '1-2'): os._exit(1)\ntime.sleep(2)\n"
    )
    cluster = make_cluster(0, preload=str(preload))
    with Client(cluster) as client:
        waiting = client.submit(sum, [1, 2])
        cluster.scale(3)
        assert waiting.result(timeout=60) == 3


def test_workers_that_never_connect_cause_one_warning(
    make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pending, "PENDING_CHECK_INTERVAL", 0.1)
    monkeypatch.setattr(pending, "CONNECT_WARNING_DELAY", 0.5)
    cluster = make_cluster(0)
    silent = {"name": "executor", "image": "none", "command": ["sleep", "600"]}
    cluster.add_worker_group("mute", 1, keys={"template": {"spec": {"containers": [silent]}}})
    until(lambda: f"cannot reach the scheduler at {cluster.scheduler_address}" in caplog.text)
    time.sleep(0.5)
    assert caplog.text.count("cannot reach") == 1


def test_worker_list_survives_a_concurrent_refresh(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1)
    (first,) = cluster.scheduler_info["workers"].values()
    # Simulates `wait_for_workers` refreshing the list just before the removal event arrives.
    cluster.scheduler_info["workers"].clear()
    with Client(cluster) as client:
        os.kill(client.run(os.getpid).popitem()[1], signal.SIGKILL)
        until(lambda: [worker["name"] for worker in cluster.scheduler_info["workers"].values()] not in ([], [first["name"]]))


def test_repr_and_logs(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1)
    assert "workers=1" in repr(cluster)
    assert "EvenkeelCluster" in cluster._repr_html_()
    assert "Workers: 1" in cluster._scaling_status()
    logs: dict[str, Any] = cluster.get_logs()
    assert len(logs) == 3
    cluster.set_target(2)
    connected, awaited = cluster.workers
    until(
        lambda: "Registered to" in cluster.get_logs(workers=[connected])[connected]
    )  # logged after the scheduler adds the worker
    assert (
        cluster.get_logs(workers=[connected, awaited])[awaited]
        == cluster.worker_log(awaited)
        == "the worker has not connected yet"
    )


def test_asyncio() -> None:
    async def notebook() -> int:
        pending_cluster = EvenkeelCluster(1, scheduler_options={"dashboard_address": ":0"}, asynchronous=True)
        async with pending_cluster as cluster, Client(cluster, asynchronous=True) as client:
            await cluster.scale(2)
            await client.wait_for_workers(2)
            return int(await client.submit(sum, [1, 2]))

    assert asyncio.run(notebook()) == 3


@pytest.mark.parametrize("n", [-1, 1.5, True, "2"])
def test_invalid_worker_count_is_rejected(n: Any) -> None:
    with pytest.raises((ValueError, TypeError)):
        EvenkeelCluster(n)
