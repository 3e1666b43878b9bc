"""The lifecycle of a cluster's workers: registration, draining, termination and logs."""

from __future__ import annotations

import asyncio
import re
import signal
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from distributed.core import Status
from distributed.scheduler import WorkerState
from distributed.utils import Log, Logs

from dask_evenkeel.base import REQUEST_ERRORS, ClusterBase, logger
from dask_evenkeel.fleet import Notice
from dask_evenkeel.moves import Mover, some_keys
from dask_evenkeel.scheduler import ID, Termination
from dask_evenkeel.worker_program import CLOSE_TIMEOUT

#: Prefix of the placeholder names for workers that have not connected yet.
AWAITED = "awaited-"
#: Matches the keys of `EvenkeelCluster.workers`.
NAME = re.compile(rf"{ID.pattern}|{AWAITED}\d+")
#: Termination causes that no task can be responsible for. A clean exit is not among them: a task that makes its worker exit with
#: status 0 would be retried forever.
EXTERNAL_CAUSES = {"evicted", "preempted", "node_lost", "deleted_by_other", "missing", "released", "killed", "shrunk", "rolled"}
#: Seconds that a disconnected worker gets to exit by itself, so that its exit status can explain the disconnect.
EXIT_TIMEOUT = 5.0
#: Seconds that a restarting worker gets to reconnect.
RESTART_TIMEOUT = 60.0
#: Matches the last words of a worker that was killed for its memory use.
MEMORY_KILL = re.compile(r"killed: memory use of \d+ MiB exceeded the limit of \d+ MiB")
#: Maximum number of terminated workers whose cause and output are kept.
MAX_TERMINATED = 1000
#: Maximum number of lines that `worker_log` returns.
MAX_LOG_LINES = 10_000


class WorkerLifecycle(ClusterBase):
    """Relays worker events between the fleet and the Dask scheduler."""

    #: Names of the connected workers, by address.
    _names: dict[str, str]
    #: The most recently terminated workers, by name, with their termination and last output.
    _terminated: dict[str, tuple[Termination, str]]
    #: Disconnected workers that have neither reconnected nor been reported as lost.
    _disconnected: set[str]

    @property
    def workers(self) -> dict[str, str | None]:
        """Maps the name of each desired worker to its address, or to None if it has not connected yet."""
        connected = {name: worker.address for name, worker in self._connected().items() if name not in self._draining}
        missing = sum(self._targets.values()) - len(connected)
        return {**connected, **{f"{AWAITED}{number + 1}": None for number in range(missing)}}

    def _update_worker_status(self, op: str, msg: Any) -> None:
        if op == "add":
            names = {address: str(worker["name"]) for address, worker in msg["workers"].items()}
            self._names |= names
            self.scheduler.restarting.difference_update(names.values())
            self._disconnected.difference_update(names.values())
            self._report_registered([name for name in names.values() if ID.fullmatch(name)])
        elif op == "remove":
            known = self.scheduler_info["workers"].get(msg)
            name = self._names.pop(msg, "") or str(known and known["name"])
            if ID.fullmatch(name) and name not in self._draining and self.status == Status.running:
                self._spawn(self._on_disconnect(name))
            if not known:  # `wait_for_workers` has already refreshed `scheduler_info`
                return
        super()._update_worker_status(op, msg)

    def _report_registered(self, names: list[str]) -> None:
        if names and self._api:
            self._spawn(self._fleet.report(registered=names))

    async def _on_disconnect(self, name: str) -> None:
        """Reports a disconnected worker as failed, unless it reconnects or exits soon.

        An exit status explains more than a broken connection. A worker that does not exit is hung or partitioned.
        """
        if name in self._disconnected or name in self._terminated or name in self.scheduler.restarting:
            return
        self._disconnected.add(name)
        await self._fleet.failed(name, "the worker lost its connection to the scheduler", within=EXIT_TIMEOUT)

    async def _watch_restart(self, worker: WorkerState) -> None:
        """Has the fleet replace a restarting worker that does not close, or then does not reconnect, in time.

        A registration cancels the fleet's deadline.
        """
        name = str(worker.name)
        await self._fleet.failed(name, f"the worker did not close for a restart within {CLOSE_TIMEOUT} s", within=CLOSE_TIMEOUT)
        # A pod or a hired worker may outlive its loss by a long grace period.
        waits_for_exit = all(workers.are_local for workers in self._groups.values())
        while self.scheduler.has_worker(worker) and (waits_for_exit or name not in self._terminated):
            await asyncio.sleep(0.02)
        if self.scheduler.has_worker(worker):
            stream = self.scheduler.stream_comms[worker.address]
            await self.scheduler.remove_worker(worker.address, stimulus_id=f"stuck-{name}", expected=True)
            stream.abort()  # Dask leaves that to the worker
        elif name not in self._terminated:
            await self._fleet.report(registered=[name])
            await self._fleet.failed(name, "the worker did not reconnect after a restart", within=RESTART_TIMEOUT)
            if name in self._connected():
                self._report_registered([name])

    async def _termination_of(self, name: str, timeout: float) -> Termination:
        """Waits up to `timeout` seconds to learn how a worker terminated. The description is empty if that is still unknown."""
        if not ID.fullmatch(name):
            return Termination()
        if name in self._draining:  # it was deleted before its tasks finished
            return Termination(external=True)
        self._spawn(self._on_disconnect(name))
        deadline = time.monotonic() + timeout
        while name not in self._terminated and time.monotonic() < deadline:
            await asyncio.sleep(0.02)
        return self._terminated[name][0] if name in self._terminated else Termination(external=name in self._draining)

    def _on_notice(self, notice: Notice) -> None:
        name = notice.executor
        if notice.kind == "started":
            if name in self._connected():
                self._report_registered([name])
            if name in self._draining:  # the command was restarted and has lost the release
                self._spawn(self._fleet.release(name))
        elif notice.kind == "drain":
            self._draining.add(name)
            self._spawn(self._drain(name))
        elif notice.kind == "refuse":
            self._spawn(self._retire(name))
        elif notice.kind == "lost":
            self._on_lost(notice)

    async def _drain(self, name: str) -> None:
        """Drains a worker: reschedules its waiting tasks, lets running ones finish, moves its results, and removes it."""
        if worker := self._connected().get(name):
            self._spawn(self._report_tasks(worker))
            await self._empty(worker)
        await self._fleet.report(drained=[name])
        if worker := self._connected().get(name):  # a worker in a pod exits only at the scheduler's request
            await self.scheduler.remove_worker(worker.address, stimulus_id=f"drained-{name}", expected=True)

    async def _report_tasks(self, worker: WorkerState) -> None:
        """Reports whether a draining worker has tasks, so that the fleet knows what it waits for, and if a deadline cuts one."""
        name, was_busy = str(worker.name), None
        while self.scheduler.has_worker(worker):
            if (is_busy := bool(worker.processing)) != was_busy:
                await (self._fleet.report(busy=[name]) if is_busy else self._fleet.report(idle={name: 0}))
                was_busy = is_busy
            await asyncio.sleep(0.05)

    async def _empty(self, worker: WorkerState) -> None:
        """Returns when removing a worker would lose nothing, or only what the user has chosen to give up."""
        scheduler, mover = self.scheduler, Mover(self.scheduler, worker)
        while scheduler.has_worker(worker):
            scheduler.reclaim_tasks(worker)
            # Adaptive scaling discards nothing. It starts a worker for the results, if none is left.
            keeps_all = str(worker.name) in self._removed_by_adaptive and self._is_adapting
            has_recipient = bool(scheduler.running) or any(self._targets.values()) or keeps_all
            if has_recipient and mover.remaining():
                await mover.step()
            elif not worker.processing and not (worker.actors and keeps_all):
                if worker.actors:
                    logger.warning("worker %s is removed with its actors: %s", worker.name, some_keys(worker.actors))
                return
            await asyncio.sleep(0.05)

    async def _retire(self, name: str) -> None:
        await self.scheduler.retire_workers(names=[name], remove=True, close_workers=True)

    def _on_lost(self, notice: Notice) -> None:
        name, cause, evidence = notice.executor, notice.cause, notice.data.get("evidence") or {}
        description = _describe_loss(notice)
        self._draining.discard(name)
        self._removed_by_adaptive.discard(name)
        self._disconnected.discard(name)
        was_restarting = name in self.scheduler.restarting
        self.scheduler.restarting.discard(name)
        self._terminated[name] = (
            Termination(description, cause in EXTERNAL_CAUSES or was_restarting),
            str(evidence.get("message") or ""),
        )
        while len(self._terminated) > MAX_TERMINATED:
            del self._terminated[next(iter(self._terminated))]
        if notice.data.get("failure") or notice.data.get("cut"):
            self._warn(description)

    # Worker logs

    def worker_log(self, name: str) -> Any:
        """Returns the last output of a running or terminated worker. `name` is a key of `workers`, as shown in log messages."""
        return self.sync(self._worker_log, name)

    async def _worker_log(self, name: str) -> str:
        if name.startswith(AWAITED):
            return "the worker has not connected yet"
        with suppress(*REQUEST_ERRORS):  # the worker has not started, or its log has been removed
            if log := await self._fleet._log(name, MAX_LOG_LINES):
                return log
        _, output = self._terminated.get(name, ("", ""))
        if output:
            return output
        history = await self._fleet.executor(name)
        return str(history["log"] or history["waits"] or (history["end"] or {}).get("evidence") or "")

    async def _get_logs(self, cluster: bool = True, scheduler: bool = True, workers: Any = True) -> Logs:
        names = [] if isinstance(workers, bool) else [name for name in workers if NAME.fullmatch(str(name))]
        others = workers if isinstance(workers, bool) else [worker for worker in workers if worker not in names]
        logs: Logs = await super()._get_logs(cluster=cluster, scheduler=scheduler, workers=others)
        for name in names:
            logs[name] = Log(await self._worker_log(name))
        return logs


def _describe_loss(notice: Notice) -> str:
    """Describes a `lost` notice for users, followed by the worker's last output."""
    evidence = notice.data.get("evidence") or {}
    end = notice.data.get("end") or {}
    code = int(evidence.get("exit_code") or 0)
    output = str(evidence.get("message") or "")
    # The fleet knows only about its own limit, and not about Dask's.
    memory_kills = list(filter(MEMORY_KILL.fullmatch, output.splitlines()))[-1:] if code == 128 + signal.SIGKILL else []
    parts = [f"worker {notice.executor} was lost: {'oom_killed' if memory_kills else notice.cause}"]
    by_signal = code - 128 in set(signal.Signals)
    if by_signal:
        parts.append(f"by {signal.Signals(code - 128).name}")
    elif code:
        parts.append(f"exit code {code}")
    cause = notice.data.get("cause")
    detail = cause.get(notice.cause) if isinstance(cause, Mapping) else None
    reason = detail.get("reason") if isinstance(detail, Mapping) else detail
    if isinstance(reason, str):
        parts.append(reason)
    if not by_signal and (explanation := end.get("says")):
        parts.append(str(explanation))
    if cut := notice.data.get("cut"):
        parts.append(str(cut))
    return "\n".join([", ".join(parts), *memory_kills, *relevant_lines(output)])


def relevant_lines(output: str) -> list[str]:
    """Returns the lines of a worker's output that may explain its end. Dask's INFO lines would bury the error."""
    return [line for line in output.splitlines() if " - INFO - " not in line and line.strip() and not MEMORY_KILL.fullmatch(line)]
