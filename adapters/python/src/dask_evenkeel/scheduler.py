"""A Dask scheduler for workers that a fleet replaces and drains."""

from __future__ import annotations

import asyncio
import inspect
import logging
import os
import re
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from typing import Any, Literal, NamedTuple

from distributed.comm.core import Comm, CommClosedError
from distributed.core import Status
from distributed.diagnostics.plugin import NannyPlugin, SchedulerPlugin, WorkerPlugin
from distributed.metrics import time
from distributed.protocol.pickle import dumps, loads
from distributed.scheduler import KilledWorker, Scheduler, WorkerState

from dask_evenkeel.worker_program import PRIVATE_FILES_OP, RESTART_REASON, START_OP

logger = logging.getLogger("dask_evenkeel.cluster")

#: Matches an Evenkeel executor id. Workers that were started manually have other names.
ID = re.compile(r"\d+-\d+")
#: Prefix of the stimulus ids of requests that reclaim unstarted tasks from a draining worker.
RECLAIM_PREFIX = "reclaim-"


#: Seconds to wait for the cause of a worker's termination. The longer timeout applies if a task would otherwise fail for good: it
#: leaves time for the fleet to declare a disconnected worker failed, and to kill it.
LAST_ATTEMPT_TIMEOUT, TERMINATION_TIMEOUT = 12.0, 2.0


#: Seconds for which a direct `scatter` counts as waiting after its last poll for workers, which covers the start of its upload.
DIRECT_SCATTER_WINDOW = 5.0
#: Seconds for which the registration of a nanny plugin waits for workers that are starting.
STARTING_WORKERS_TIMEOUT = 10.0


class Termination(NamedTuple):
    """How a worker terminated."""

    #: A description for users; empty if the cause is not known yet.
    description: str = ""
    #: Whether the cause lies outside the worker and its tasks, as with an eviction.
    external: bool = False


def as_worker_plugin(plugin: NannyPlugin) -> WorkerPlugin:
    """Wraps a nanny plugin so that the worker itself runs it at startup."""

    # A local class is pickled by value, which matters because worker images don't contain this package.
    class NannyPluginAdapter(WorkerPlugin):
        async def setup(self, worker: Any) -> None:
            before, worker.env = dict(os.environ), os.environ
            result = plugin.setup(nanny=worker)
            if inspect.isawaitable(result):
                await result
            # Record the plugin's variables, so that a restarted worker has them from the start.
            getattr(type(worker), "env", {}).update(os.environ.items() - before.items())

        def teardown(self, worker: Any) -> Any:
            return plugin.teardown(nanny=worker)

    return NannyPluginAdapter()


class KeepActors(SchedulerPlugin):
    """Keeps workers with actors out of Dask's selection of workers to close, and so in its adaptive target."""

    name = "evenkeel-keep-actors"

    def valid_workers_downscaling(self, scheduler: Scheduler, workers: list[WorkerState]) -> list[WorkerState]:
        return [worker for worker in workers if not worker.actors]


class EvenkeelScheduler(Scheduler):
    """A scheduler that adds the termination cause to `KilledWorker` errors and reclaims tasks from draining workers.

    The workers have no nanny, so this class also implements restarts and nanny plugins.
    """

    def __init__(
        self, termination_of: Callable[[str, float], Awaitable[Termination]], desired_workers: Callable[[], int], **options: Any
    ) -> None:
        self._termination_of, self._desired_workers = termination_of, desired_workers
        self._termination_notes: dict[str, str] = {}
        #: Names of the workers that are restarting in place.
        self.restarting: set[str] = set()
        #: Called with each worker that has been asked to restart.
        self.on_restart: Callable[[WorkerState], None] = lambda worker: None
        self._nanny_plugin_names: set[str] = set()
        self._starting_workers = 0
        #: How many plugins have required a restart of the workers.
        self._plugin_restarts = 0
        self._has_warned_of_private_files = False
        #: The reason why the scheduler closed.
        self.reason = ""
        self._waiting_scatters = 0
        self._direct_scatter_deadline = 0.0
        super().__init__(**options)
        self._dask_steal_handler = self.stream_handlers.get("steal-response")
        self.stream_handlers["steal-response"] = self._on_steal_response
        self.stream_handlers[PRIVATE_FILES_OP] = self._on_private_files
        self.handlers[START_OP] = self._start_worker
        self.add_plugin(KeepActors())

    async def close(self, *args: Any, **options: Any) -> None:
        """Records the reason and closes the scheduler."""
        self.reason = self.reason or str(options.get("reason", ""))
        await super().close(*args, **options)

    async def remove_worker(self, address: str, *, stimulus_id: str, expected: bool = False, **options: Any) -> Any:
        """Removes a worker. Dask blames its running tasks, so this first waits to learn whether the cause was external."""
        worker = self.workers.get(address)
        if worker and worker.processing and not expected and self.status == Status.running:
            name = str(worker.name)
            # Send no new tasks to this worker during the wait.
            self.handle_worker_status_change(Status.closing_gracefully, worker, stimulus_id)
            is_last_attempt = any(task.suspicious >= self.allowed_failures for task in worker.processing)
            timeout = LAST_ATTEMPT_TIMEOUT if is_last_attempt else TERMINATION_TIMEOUT
            termination = Termination(external=True) if name in self.restarting else await self._termination_of(name, timeout)
            expected, self._termination_notes[address] = termination.external, termination.description
        try:
            return await super().remove_worker(address, stimulus_id=stimulus_id, expected=expected, **options)
        finally:
            self._termination_notes.pop(address, None)

    def transition(self, key: Any, finish: Any, *args: Any, **options: Any) -> Any:
        """Transitions a task, adding the worker's termination cause to a `KilledWorker` error."""
        if finish == "erred" and (note := self._termination_notes.get(options.get("worker", ""))):
            error = loads(options["exception"])
            if isinstance(error, KilledWorker) and hasattr(error, "add_note"):
                error.add_note(note)
                options["exception"] = dumps(error)
        return super().transition(key, finish, *args, **options)

    @property
    def has_waiting_scatter(self) -> bool:
        """Whether a `scatter` call found no running worker and has not finished yet."""
        return self._waiting_scatters > 0 or time() < self._direct_scatter_deadline

    async def scatter(self, *args: Any, **options: Any) -> Any:
        """Scatters data to workers, and records the call as waiting if none is running."""
        waits = not self.running and options.get("workers") is None
        self._waiting_scatters += waits
        try:
            return await super().scatter(*args, **options)
        finally:
            self._waiting_scatters -= waits

    def get_ncores_running(self, workers: Iterable[str] | None = None) -> dict[str, int]:
        """Returns the threads of each running worker. A client polls this during `scatter(direct=True)` until there is one."""
        if not self.running and workers is None:
            self._direct_scatter_deadline = time() + DIRECT_SCATTER_WINDOW
        return super().get_ncores_running(workers)

    def adaptive_target(self, *args: Any, **options: Any) -> int:
        """Returns Dask's target, but at least 1 while a `scatter` waits or a worker holds data, even of size 0."""
        needs_worker = self.has_waiting_scatter or any(worker.has_what for worker in self.workers.values())
        return max(super().adaptive_target(*args, **options), int(needs_worker))

    async def _start_worker(self, comm: Comm, worker: str) -> None:
        """Sends the nanny plugins to a starting worker, which closes the connection once it has registered.

        A worker that was too slow for a plugin's restart is restarted afterwards.
        """
        restarts = self._plugin_restarts
        self._starting_workers += 1
        try:
            with suppress(CommClosedError):
                await comm.write({name: item for name, item in self.worker_plugins.items() if name in self._nanny_plugin_names})
                await comm.read()
        finally:
            self._starting_workers -= 1
        if restarts != self._plugin_restarts and worker in self.aliases and worker not in self.restarting:
            await self.restart_workers([self.aliases[worker]], on_error="return", stimulus_id=f"late-{worker}-{time()}")

    def _on_private_files(self, *, names: list[str], worker: str) -> None:
        """Warns once that a hired worker has written files where the program will not find them."""
        if not self._has_warned_of_private_files:
            self._has_warned_of_private_files = True
            logger.warning(
                "a task wrote %s into the private directory of a pool's worker, which is discarded with the worker; "
                "return the data, or write it to shared storage by an absolute path or a URL",
                ", ".join(names[:5]),
            )

    async def register_nanny_plugin(self, comm: None, plugin: bytes, name: str, idempotent: bool = False) -> Any:
        """Registers a nanny plugin as a worker plugin, and restarts the workers if the plugin requires it."""
        nanny_plugin, deadline = loads(plugin), time() + STARTING_WORKERS_TIMEOUT
        while self._starting_workers and time() < deadline:
            await asyncio.sleep(0.02)
        self._nanny_plugin_names.add(name)
        self._plugin_restarts += bool(nanny_plugin.restart)
        responses = await self.register_worker_plugin(comm, dumps(as_worker_plugin(nanny_plugin)), name, idempotent=idempotent)
        if nanny_plugin.restart and responses and all(response["status"] == "OK" for response in responses.values()):
            await self.restart_workers(on_error="return", stimulus_id=f"plugin-{name}-{time()}")
        return responses

    async def unregister_nanny_plugin(self, comm: None, name: str) -> Any:
        """Unregisters the worker plugin that wraps a nanny plugin."""
        self._nanny_plugin_names.discard(name)
        return await self.unregister_worker_plugin(comm, name)

    async def restart_workers(
        self,
        workers: list[str] | None = None,
        *,
        timeout: float = 30,
        wait_for_workers: bool = True,
        on_error: Literal["raise", "return"] = "raise",
        **options: Any,
    ) -> Any:
        """Restarts workers in place, so that pods keep their nodes. The fleet replaces a worker that cannot restart."""

        def count_active() -> int:
            return sum(worker.status != Status.closing_gracefully for worker in self.workers.values())

        before, deadline = min(count_active(), self._desired_workers()), time() + timeout
        chosen = [worker for address, worker in self.workers.items() if workers is None or address in workers]
        own = [item for item in chosen if ID.fullmatch(str(item.name)) and item.status != Status.closing_gracefully]
        for worker in own:
            self.restarting.add(str(worker.name))
            self.handle_worker_status_change(Status.closing_gracefully, worker, options["stimulus_id"])
            self.worker_send(worker.address, {"op": "close", "reason": RESTART_REASON})
            self.on_restart(worker)
        others = [worker.address for worker in set(chosen) - set(own)]
        await super().restart_workers(others, timeout=timeout, wait_for_workers=False, on_error=on_error, **options)
        while missing := max(sum(map(self.has_worker, own)), before - count_active() if wait_for_workers else 0):
            if time() > deadline and on_error == "raise":
                raise asyncio.TimeoutError(f"{missing} workers did not restart within {timeout:g} s")
            if time() > deadline:
                break
            await asyncio.sleep(0.05)
        return {worker.address: "timed out" if missing else "OK" for worker in chosen}

    def has_worker(self, worker: WorkerState) -> bool:
        """Whether a worker is still connected. Its successor may have the same name and address."""
        return self.workers.get(worker.address) is worker

    def identity(self, *args: Any, **options: Any) -> Any:
        """Returns the scheduler's info with a placeholder nanny for fleet workers: clients only restart workers that have one."""
        info = super().identity(*args, **options)
        for worker in info["workers"].values():
            if ID.fullmatch(str(worker["name"])):
                worker["nanny"] = worker["nanny"] or "evenkeel"
        return info

    def reclaim_tasks(self, worker: WorkerState) -> None:
        """Stops a worker from starting tasks and reclaims its waiting ones, which Dask would leave there until it exits."""
        stimulus = f"{RECLAIM_PREFIX}{time()}"
        if worker.status != Status.closing_gracefully:
            self.handle_worker_status_change(Status.closing_gracefully, worker, stimulus)
            change = {"op": "worker-status-change", "status": worker.status.name, "stimulus_id": stimulus}
            self.worker_send(worker.address, change)
        for task in set(worker.processing) - {*worker.executing, *worker.long_running}:
            self.worker_send(worker.address, {"op": "steal-request", "key": task.key, "stimulus_id": stimulus})

    def _on_steal_response(self, *, key: Any, state: str | None, stimulus_id: str, worker: str | None = None) -> None:
        """Handles a worker's response to a steal request. The worker has dropped the task unless it had already started it."""
        if not stimulus_id.startswith(RECLAIM_PREFIX):
            if self._dask_steal_handler:
                self._dask_steal_handler(key=key, state=state, stimulus_id=stimulus_id, worker=worker)
        elif state in ("waiting", "ready", "constrained"):
            self._reschedule(key, worker, stimulus_id=stimulus_id)
