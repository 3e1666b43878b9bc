"""Dask's real scheduler with real workers: what users do, and what goes wrong meanwhile."""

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
from typing import Any

import dask.config
import pytest
from dask.system import CPU_COUNT
from distributed import Adaptive, Client, KilledWorker, Worker, get_client, wait
from distributed.core import Status
from distributed.diagnostics.plugin import Environ, UploadDirectory
from distributed.security import Security

from conftest import Gate, until
from dask_evenkeel import AsyncFleet, EvenkeelCluster, Fleet, FleetError, Notice, WorkersFailed, waits

Make = Callable[..., EvenkeelCluster]


def note(number: int, file: str, first: Callable[[int], Any] = abs) -> int:
    """A task that leaves a line each time it is run."""
    first(number)
    with open(file, "a") as lines:
        lines.write(f"{number}\n")
    return number * number


def sort() -> str:
    return os.environ["SORT"]


def pids(client: Client) -> dict[str, int]:
    return {client.scheduler_info(n_workers=-1)["workers"][at]["name"]: pid for at, pid in client.run(os.getpid).items()}


def test_scaling_down_loses_no_results(make: Make, gate: Gate, tmp_path: Path) -> None:
    cluster = make(4)
    lines = tmp_path / "lines"
    with Client(cluster) as client:
        results = client.map(note, range(200), file=str(lines))
        wait(results)
        busy = client.map(note, range(1000, 1012), file=str(lines), first=gate.wait)  # some wait on those that go
        until(lambda: sum(len(worker.executing) for worker in cluster.scheduler.workers.values()) == 4)
        cluster.scale(2)
        until(lambda: len(cluster.scheduler.running) == 2)
        gate.open()
        until(lambda: len(cluster.scheduler.workers) == 2)
        assert sum(client.gather(results)) == sum(number * number for number in range(200))
        assert client.gather(busy) == [number * number for number in range(1000, 1012)]
    ran = lines.read_text().split()
    assert len(ran) == len(set(ran)) == 212, "nothing was computed twice"


def test_workers_killed_at_random_cost_no_result(make: Make) -> None:
    cluster = make(3)
    over = threading.Event()
    chance = random.Random(7)
    killed: list[str] = []

    def kill(client: Client) -> None:
        while not over.wait(0.5):
            name, pid = chance.choice(sorted(pids(client).items()))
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
            over.set()
            killer.join()
    assert "Killed" in cluster.worker_log(killed[0])


def test_the_fleet_goes_on_when_evenkeel_is_killed(make: Make) -> None:
    cluster = make(2)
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


def test_the_fleet_is_kept_whatever_its_command_answers(make: Make, monkeypatch: pytest.MonkeyPatch) -> None:
    errors, notices = [FleetError(500, "no"), asyncio.TimeoutError()], AsyncFleet.notices

    def troubled(*args: Any, **options: Any) -> AsyncIterator[Notice]:
        if errors:
            raise errors.pop()
        return notices(*args, **options)

    monkeypatch.setattr(AsyncFleet, "notices", troubled)
    cluster = make(1)
    first = cluster._run
    assert first
    until(lambda: not errors)
    first.process.kill()
    until(lambda: cluster._run is not first)


def test_a_fleet_that_somebody_ends_stays_ended(make: Make) -> None:
    cluster = make(1)
    run = cluster._run
    assert run
    with Client(cluster) as client:
        Fleet(run.url, run.token).shutdown()
        until(lambda: run.wait(0) and not cluster._connected())
        with pytest.raises(WorkersFailed, match="the fleet was ended"):
            client.submit(sum, [1, 2]).result(timeout=60)


def test_restart_begins_anew_where_workers_are(make: Make, gate: Gate) -> None:
    cluster = make(2)

    def mark() -> bool:
        was = hasattr(os, "marked") or "MARKED" in os.environ
        os.marked, os.environ["MARKED"] = True, "1"  # type: ignore[attr-defined]
        return was

    with Client(cluster) as client:
        before = pids(client)
        for _ in range(2):
            assert set(client.run(mark).values()) == {False}
            client.restart()
            assert pids(client) == before, "each keeps its place"
        busy = client.submit(gate.wait, 7)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        client.restart_workers(list(before))
        gate.open()
        assert busy.result() == 7
        assert busy.key in cluster.scheduler.tasks
        assert cluster.scheduler.tasks[busy.key].suspicious == 0


def test_what_programs_ask_of_nannies_is_done(make: Make, tmp_path: Path) -> None:
    cluster = make(1)
    package = tmp_path / "sent_along"
    package.mkdir()
    (package / "sent_along.py").write_text("ANSWER = 42")

    def both() -> tuple[str, int]:
        import sent_along  # type: ignore[import-not-found]

        return os.environ["SORT"], sent_along.ANSWER

    with Client(cluster) as client:
        client.register_plugin(UploadDirectory(package, update_path=True))
        client.register_plugin(Environ({"SORT": "plain"}))  # which starts workers anew
        there = pids(client)
        assert client.submit(both).result() == ("plain", 42)
        assert client.restart_workers(list(there)) == dict.fromkeys(there, "OK")
        assert client.submit(both, pure=False).result() == ("plain", 42)


def test_adapts_to_the_work(make: Make, gate: Gate) -> None:
    cluster = make(0)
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
    cluster.sync(adaptive.scale_down, 0)  # as a step that was under way
    time.sleep(0.5)
    assert cluster.target() == 1


def test_threads_and_memory_say_how_many(make: Make) -> None:
    cluster = make(0, memory="2GiB")
    adaptive = cluster.adapt(minimum_cores=2, maximum=9, maximum_memory="7GiB")
    assert (adaptive.minimum, adaptive.maximum) == (2, 3)
    with pytest.raises(TypeError, match="minimum_jobs"):
        cluster.adapt(minimum_jobs=1)
    with pytest.raises(ValueError, match="one worker alone"):
        cluster.adapt(maximum_memory="1GiB")
    assert cluster.adapt().minimum == 0
    cluster.adapt().stop()
    cluster.scale(cores=1, memory="3GiB")
    assert cluster.target() == 2
    cluster.scale(0)


def test_adapting_leaves_room_on_the_machine(make: Make, gate: Gate, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make(0)
    assert cluster.adapt(maximum=3 * CPU_COUNT).maximum == 3 * CPU_COUNT, "what a person names is honoured"
    assert cluster.adapt(interval="100ms", target_duration="1ms").maximum == CPU_COUNT
    with Client(cluster) as client:
        slow = client.map(gate.wait, range(20 * CPU_COUNT))
        until(lambda: len(cluster._connected()) == CPU_COUNT and "wait for room" in caplog.text)
        gate.open()
        client.gather(slow)
    assert caplog.text.count("workers wait for room") == 1
    assert "adapt(maximum=" in caplog.text
    cluster.scale(CPU_COUNT + 1)
    assert cluster.adapt().maximum == CPU_COUNT + 1
    cluster.scale(0)
    cluster.add_worker_group("large", 0, threads_per_worker=CPU_COUNT)
    assert cluster.adapt(minimum=0).maximum == CPU_COUNT
    cluster.scale(1, worker_group="large")
    assert cluster.adapt().maximum == 1


def test_adapts_as_dask_itself_would(make: Make) -> None:
    cluster = make(0)
    cluster.adapt(Adaptive=Adaptive, maximum=2, interval="100ms", target_duration="1ms")
    with Client(cluster) as client:
        client.gather(client.map(time.sleep, [0.1] * 60, pure=False))
        until(lambda: not cluster._connected() and cluster.target() == 0)
        assert cluster._fleet
        assert client.submit(sum, [1, 2]).result() == 3


def test_the_cluster_ends_with_its_scheduler(make: Make, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make(1, scheduler_options={"dashboard_address": ":0", "idle_timeout": "1h"})
    run = cluster._run
    assert run
    assert cluster.scheduler.idle_timeout == 3600
    cluster.scheduler.idle_timeout = 1  # only now, or it might close before the fleet runs
    until(lambda: cluster.status == Status.closed)
    assert run.wait(0), "nobody replaces workers that have no scheduler"
    assert "idle-timeout-exceeded" in caplog.text


def test_connections_are_encrypted(make: Make) -> None:
    cluster = make(2, security=True)
    with Client(cluster) as client:
        assert cluster.scheduler_address.startswith("tls://")
        assert client.submit(lambda: get_client().submit(sum, [1, 2]).result()).result(timeout=60) == 3
    with pytest.raises(ValueError, match="from a Secret"):
        make(0, image="dask:1", scheduler_options={"dashboard_address": ":0", "security": Security.temporary()})


def test_takes_what_local_cluster_takes(make: Make, tmp_path: Path) -> None:
    setting = {
        "distributed.nanny.environ": {"SORT": "by settings", "UNSET": None},
        "distributed.nanny.preload": ["import os; os.first = 1"],
        "distributed.worker.preload": ["import os; os.second = os.first + 1"],
    }
    with dask.config.set(setting):
        cluster = make(2, interface="lo", memory_limit="1GiB", local_directory=tmp_path, worker_class=Worker)

    def look(dask_worker: Worker) -> tuple[Any, ...]:
        told = os.environ["SORT"], "UNSET" in os.environ, os.second  # type: ignore[attr-defined]
        return *told, dask_worker.memory_manager.memory_limit, hash("one"), dask_worker.local_directory.startswith(str(tmp_path))

    with Client(cluster) as client:
        (seen,) = set(client.run(look).values())
        assert seen == ("by settings", False, 2, 1 << 30, seen[4], True)
        assert all(address.startswith("tcp://127.0.0.1:") for address in client.run(os.getpid))
    for wrong in ({"imagined": 1}, {"security": "yes"}, {"processes": False}):
        with pytest.raises((TypeError, ValueError), match=next(iter(wrong))):
            make(0, **wrong)


def test_groups_differ(make: Make) -> None:
    cluster = make(1, env={"SORT": "plain $(HOME)"})
    cluster.add_worker_group("large", 1, resources={"LARGE": 1}, env={"SORT": "large"}, threads_per_worker=2)
    with Client(cluster) as client:
        client.wait_for_workers(2)
        assert client.submit(sort, resources={"LARGE": 1}).result() == "large"
        assert sorted(client.run(sort).values()) == ["large", "plain $(HOME)"]
        cluster.scale(2, worker_group="large")
        client.wait_for_workers(3)
        cluster.delete_worker_group("large")
        until(lambda: len(cluster._connected()) == 1)
        with pytest.raises(ValueError, match="no worker group 'large'"):
            cluster.scale(1, worker_group="large")


def test_a_worker_over_its_memory_is_told(make: Make, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make(1, memory="400MiB")

    def eat() -> int:
        held = bytearray(900 << 20)
        held[:: 1 << 12] = b"1" * len(held[:: 1 << 12])
        time.sleep(600)
        return len(held)

    with Client(cluster) as client:
        eating = client.submit(eat)
        until(lambda: "was lost: oom_killed, by SIGKILL" in caplog.text)
        eating.cancel()


def test_a_task_that_kills_its_workers_is_told_how(make: Make) -> None:
    cluster = make(2)
    with Client(cluster) as client:
        with pytest.raises(KilledWorker) as error:
            client.submit(os.abort).result(timeout=60)
        if sys.version_info >= (3, 11):
            assert "was lost: app_failed, by SIGABRT" in error.value.__notes__[0]
        assert client.submit(sum, [1, 2]).result(timeout=60) == 3


def test_a_worker_that_is_cut_off_is_given_up(make: Make, gate: Gate) -> None:
    cluster = make(1, scheduler_options={"dashboard_address": ":0", "allowed_failures": 0})

    def cut(dask_worker: Any) -> None:
        async def hang(*_: Any, **__: Any) -> None:
            await asyncio.sleep(600)

        type(dask_worker).close = hang
        opened = asyncio.get_running_loop().run_in_executor(None, gate.wait, None)
        opened.add_done_callback(lambda _: dask_worker.batched_stream.comm.abort())

    with Client(cluster) as client:
        lasting = client.submit(time.sleep, 600)
        until(lambda: any(worker.executing for worker in cluster.scheduler.workers.values()))
        client.run(cut)
        gate.open()
        with pytest.raises(KilledWorker) as error:
            lasting.result(timeout=60)
        if sys.version_info >= (3, 11):
            assert "its connection to the scheduler broke" in error.value.__notes__[0]
        assert client.submit(sum, [1, 2]).result(timeout=60) == 3


def test_what_keeps_workers_from_starting_is_raised(make: Make) -> None:
    with pytest.raises(WorkersFailed, match="No such option"):
        make(1, worker_args=["--no-such-option"])
    cluster = make(0, worker_args=["--no-such-option"])
    with Client(cluster) as client:
        waiting = client.submit(lambda: 1)
        cluster.scale(1)
        with pytest.raises(WorkersFailed, match="--no-such-option"):
            waiting.result(timeout=60)
        with pytest.raises(WorkersFailed, match="--no-such-option"):
            client.wait_for_workers(1)


def test_some_that_fail_do_not_speak_for_all(make: Make, tmp_path: Path) -> None:
    preload = tmp_path / "some_fail.py"
    preload.write_text(
        "import os, sys, time\nname = os.environ['EVENKEEL_EXECUTOR_ID']\nif name in ('1-1', '1-2'): os._exit(1)\ntime.sleep(2)\n"
    )
    cluster = make(0, preload=str(preload))
    with Client(cluster) as client:
        waiting = client.submit(sum, [1, 2])
        cluster.scale(3)
        assert waiting.result(timeout=60) == 3


def test_workers_that_never_call_are_told(make: Make, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(waits, "LOOK", 0.1)
    monkeypatch.setattr(waits, "SILENT", 0.5)
    cluster = make(0)
    mute = {"name": "executor", "image": "none", "command": ["sleep", "600"]}
    cluster.add_worker_group("mute", 1, keys={"template": {"spec": {"containers": [mute]}}})
    until(lambda: f"don't reach the scheduler at {cluster.scheduler_address}" in caplog.text)
    time.sleep(0.5)
    assert caplog.text.count("don't reach") == 1


def test_who_is_connected_stays_known(make: Make) -> None:
    cluster = make(1)
    (first,) = cluster.scheduler_info["workers"].values()
    # As where `wait_for_workers` reads them anew just before it is told that one went.
    cluster.scheduler_info["workers"].clear()
    with Client(cluster) as client:
        os.kill(client.run(os.getpid).popitem()[1], signal.SIGKILL)
        until(lambda: [it["name"] for it in cluster.scheduler_info["workers"].values()] not in ([], [first["name"]]))


def test_shows_itself_in_notebooks(make: Make) -> None:
    cluster = make(1)
    assert "workers=1" in repr(cluster)
    assert "EvenkeelCluster" in cluster._repr_html_()
    assert "Workers: 1" in cluster._scaling_status()
    logs: dict[str, Any] = cluster.get_logs()
    assert len(logs) == 3
    cluster.set_target(2)
    there, awaited = cluster.workers
    until(lambda: "Registered to" in cluster.get_logs(workers=[there])[there])  # it writes that after the scheduler has it
    assert cluster.get_logs(workers=[there, awaited])[awaited] == cluster.worker_log(awaited) == "not there yet"


def test_asyncio() -> None:
    async def notebook() -> int:
        made = EvenkeelCluster(1, scheduler_options={"dashboard_address": ":0"}, asynchronous=True)
        async with made as cluster, Client(cluster, asynchronous=True) as client:
            await cluster.scale(2)
            await client.wait_for_workers(2)
            return int(await client.submit(sum, [1, 2]))

    assert asyncio.run(notebook()) == 3


@pytest.mark.parametrize("n", [-1, 1.5, True, "2"])
def test_targets_are_numbers(n: Any) -> None:
    with pytest.raises((ValueError, TypeError)):
        EvenkeelCluster(n)
