"""Tests `EvenkeelScheduler` without a fleet: blame for lost workers, draining and the dashboard."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import dask.config
import pytest
from distributed import Client, KilledWorker, Worker, get_worker
from tornado.httpclient import AsyncHTTPClient, HTTPClientError

from conftest import TIMEOUT, Gate
from dask_evenkeel import dashboard
from dask_evenkeel.scheduler import EvenkeelScheduler, Termination
from dask_evenkeel.workers import DRAINABLE_WORKER

OPTIONS = {"dashboard": False, "dashboard_address": ":0", "host": "127.0.0.1", "allowed_failures": 0}


def run(test: Callable[[], Awaitable[None]]) -> None:
    async def with_timeout() -> None:
        await asyncio.wait_for(test(), TIMEOUT)

    asyncio.run(with_timeout())


async def until(condition: Callable[[], Any]) -> None:
    while not condition():
        await asyncio.sleep(0.01)


async def slow_on_first_worker() -> str:
    name = str(get_worker().name)
    await asyncio.sleep(TIMEOUT if name == "1-1" else 0)
    return name


@pytest.mark.parametrize("external", [True, False])
def test_task_is_blamed_unless_the_cause_is_external(external: bool) -> None:
    cause_known = asyncio.Event()

    async def termination_of(name: str, timeout: float) -> Termination:
        await cause_known.wait()
        return Termination("description", external)

    async def test() -> None:
        async with (
            EvenkeelScheduler(termination_of, lambda: 2, **OPTIONS) as scheduler,
            Worker(scheduler.address, name="1-1", nthreads=1) as first,
            Client(scheduler.address, asynchronous=True) as client,
        ):
            held = client.submit(slow_on_first_worker)
            await until(lambda: scheduler.workers[first.address].processing)
            async with Worker(scheduler.address, name="1-2", nthreads=1) as second:
                removal = asyncio.create_task(scheduler.remove_worker(first.address, stimulus_id="test"))
                await asyncio.sleep(0)
                later = client.map(abs, range(20))
                assert await client.gather(later) == list(range(20))
                assert not first.state.tasks.keys() & {item.key for item in later}, (
                    "a worker that is being removed gets no new tasks"
                )
                assert second.state.tasks
                cause_known.set()
                await removal
                if external:
                    assert await held == "1-2"
                else:
                    with pytest.raises(KilledWorker):
                        await held

    run(test)


def test_evicted_worker_exits_only_after_draining(gate: Gate) -> None:
    async def termination_of(name: str, timeout: float) -> Termination:
        return Termination()

    async def test() -> None:
        async with (
            EvenkeelScheduler(termination_of, lambda: 1, **OPTIONS) as scheduler,
            Client(scheduler.address, asynchronous=True) as client,
        ):
            command = [sys.executable, "-c", DRAINABLE_WORKER, scheduler.address, "--no-nanny", "--no-dashboard", "--name", "1-1"]
            process = await asyncio.create_subprocess_exec(*command, "--host", "127.0.0.1", "--nthreads", "1")
            try:
                wait = gate.wait
                running = client.submit(lambda: __import__("time").sleep(wait(2)) or 7)  # time to exit on SIGTERM
                await until(lambda: any(item.executing for item in scheduler.workers.values()))
                process.terminate()
                scheduler.reclaim_tasks(next(iter(scheduler.workers.values())))
                gate.open()
                assert await running == 7
                assert process.returncode is None
                running.release()
                await until(lambda: not scheduler.tasks)
                await scheduler.retire_workers(names=["1-1"], close_workers=True, remove=True)
                assert await process.wait() == 0
            finally:
                if process.returncode is None:
                    process.kill()

    run(test)


PAGES = """
import time
from tornado import web

time.sleep(0.5)

class Status(web.RequestHandler):
    def get(self):
        self.write("shown")

def connect(application, server, scheduler, prefix=""):
    application.add_application(web.Application([("/status", Status)]))
"""


def test_requests_wait_for_the_deferred_dashboard(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "slow_pages.py").write_text(PAGES)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(dashboard, "PAGES", "slow_pages")
    monkeypatch.setattr("importlib.util.find_spec", lambda name: name)

    async def termination_of(name: str, timeout: float) -> Termination:
        return Termination()

    async def test() -> None:
        options = {**OPTIONS, "dashboard": True}
        deferred = dashboard.Dashboard(options)
        async with EvenkeelScheduler(termination_of, lambda: 0, **options) as scheduler:
            showing = asyncio.create_task(deferred.show(scheduler))
            await asyncio.sleep(0)
            address = f"http://127.0.0.1:{scheduler.http_server.port}"
            page = await AsyncHTTPClient().fetch(f"{address}/status")
            assert page.body == b"shown"
            await showing
            with pytest.raises(HTTPClientError, match="404"):
                await AsyncHTTPClient().fetch(f"{address}/nowhere")

    # Without Bokeh, Dask permanently adds a route for its "Bokeh is missing" page to the config.
    with dask.config.set({"distributed.scheduler.http.routes": ["distributed.http.health"]}):
        run(test)
