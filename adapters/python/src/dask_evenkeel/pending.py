"""Reports why workers are pending or cannot start."""

from __future__ import annotations

import asyncio
import html
import math
import re
import time
from collections.abc import Awaitable, Mapping
from contextlib import suppress
from typing import Any

from distributed.core import Status
from distributed.exceptions import WorkerStartTimeoutError
from distributed.metrics import time as dask_time
from distributed.protocol.pickle import dumps

from dask_evenkeel.base import REQUEST_ERRORS
from dask_evenkeel.fleet import FleetStatus, GroupStatus
from dask_evenkeel.lifecycle import WorkerLifecycle, relevant_lines
from dask_evenkeel.pool_queue import PoolQueue
from dask_evenkeel.verdict import Verdict, describe, describe_condition

#: Cluster statuses in which no more workers will connect.
CLOSING_STATUSES = (Status.closing, Status.closed)
#: Seconds for which a status of the fleet is reused.
MAX_STATUS_AGE = 0.2
#: Seconds between checks of the fleet's verdict.
PENDING_CHECK_INTERVAL = 5.0
#: The same for workers from a pool, which normally connect in less than a second.
POOL_CHECK_INTERVAL = 1.0
#: Seconds after which a running worker that has not reached the scheduler causes a warning.
CONNECT_WARNING_DELAY = 60.0


class WorkersFailed(RuntimeError):
    """No worker can start. The message contains the reason and the last output of a failed worker."""


class PendingWorkers(WorkerLifecycle):
    """Shows the fleet's verdict, and fails waiting calls and tasks if no worker can start."""

    _fatal_error: Exception | None
    #: The wait of each group that hires from a pool.
    _pool_queues: dict[str, PoolQueue]
    #: The fleet's latest status, or None if the last request failed, and when that request ended.
    _status: FleetStatus | None = None
    _status_at = -math.inf

    async def _fleet_status(self) -> FleetStatus | None:
        """Returns the fleet's status, or None if the command does not respond. Callers share recent responses."""
        if time.monotonic() - self._status_at > MAX_STATUS_AGE:
            try:
                self._status = await self._fleet.status()
            except REQUEST_ERRORS:
                self._status = None
            else:
                self._update_pool_queues(self._status["groups"])
            self._status_at = time.monotonic()
        return self._status

    def _update_pool_queues(self, groups: Mapping[str, GroupStatus]) -> None:
        for group, workers in self._groups.items():
            if workers.pool:
                self._pool_queues.setdefault(group, PoolQueue(workers.pool.timeout)).update(groups.get(group))

    async def _startup_error(self) -> Exception | None:
        """Returns the error to raise if no worker is connected and none is expected to start, otherwise None."""
        if self._connected():
            return None
        if self._fatal_error:
            return self._fatal_error
        if not any(self._targets.values()) or not (status := await self._fleet_status()):
            return None
        failures = [self._failure_of(group, status) for group, target in sorted(self._targets.items()) if target]
        return WorkersFailed("\n".join(failures + _obstacles(status))) if failures and all(failures) else None

    def _failure_of(self, name: str, status: FleetStatus) -> str:
        """Describes why a group should be given up. The text is empty if its workers may still start."""
        if name in self._pool_queues and (timeout := self._pool_queues[name].failure()):
            return timeout
        if (group := status["groups"].get(name)) is None or (blocked := group.get("blocked")) is None:
            return ""
        # A pod may have failed because of its node, so wait for a probe, which may use another node.
        reasons = ("probe_failed",) if self._are_pods else ("backoff", "probe_failed")
        if not blocked["permanent"] and blocked["reason"] not in reasons:
            return ""
        return f"workers of group {name!r} fail to start, and the group is {self._describe(group['verdict'], status['now'])}"

    def _describe(self, verdict: Verdict, now: int) -> str:
        """Describes a verdict, and ends with the output of its last failure."""
        lines = [describe(verdict, now)]
        if failure := verdict["last_failure"]:
            name = failure["executor"]
            if name in self._terminated:  # its notice has more of the output
                lines.append(self._terminated[name][0].description)
            else:
                lines += [f"worker {name} was lost: {failure['cause']}", *relevant_lines(failure["output"] or "")]
        return "\n".join(lines)

    async def _fail_unrunnable_tasks(self) -> None:
        """Fails pending tasks with the startup error if no worker can start, so that they don't wait forever."""
        scheduler = self.scheduler
        while True:
            await asyncio.sleep(0.25)
            if not (error := await self._startup_error()):
                continue
            stimulus = f"workers-failed-{dask_time()}"
            recommendations: dict[Any, Any] = {}
            for task in [*scheduler.unrunnable, *scheduler.queued]:
                follow_ups = scheduler.transition(task.key, "erred", exception=dumps(error), cause=task.key, stimulus_id=stimulus)
                recommendations.update(follow_ups)
            scheduler.transitions(recommendations, stimulus_id=stimulus)

    async def _log_verdict(self) -> None:
        """Logs each condition of the fleet's verdict that the user should know of, once until it has passed."""
        logged: set[str] = set()
        first_seen: dict[str, float] = {}
        while True:
            uses_pool = any(workers.pool for workers in self._groups.values())
            await asyncio.sleep(POOL_CHECK_INTERVAL if uses_pool else PENDING_CHECK_INTERVAL)
            if not (status := await self._fleet_status()):
                continue
            are_missing = len(self._connected()) < sum(self._targets.values())
            messages = _warnings(status, are_missing)
            with suppress(*REQUEST_ERRORS):
                unregistered = await self._unregistered_workers() if are_missing else set()
                first_seen = {name: first_seen.get(name, time.monotonic()) for name in unregistered}
            # The fleet does not know the scheduler's address.
            if first_seen and time.monotonic() - min(first_seen.values()) > CONNECT_WARNING_DELAY:
                messages["unregistered"] = (
                    f"workers are running but cannot reach the scheduler at {self.scheduler_address}: "
                    "check firewalls and network policies"
                )
            for key, message in messages.items():
                if key not in logged:
                    self._warn(message)
            logged = logged | messages.keys() if are_missing else set(messages)

    async def _unregistered_workers(self) -> set[str]:
        return {
            executor["id"]
            for executor in await self._fleet.executors()
            if executor["class"] == "running" and not executor["registered"] and not executor.get("waiting_for_pool")
        }

    def _scaling_status(self) -> str:
        """Adds the fleet's verdict to the table of the notebook widget."""
        table = str(super()._scaling_status())
        if self._status is None or self.status != Status.running:
            return table
        lines = describe(self._status["verdict"], self._status["now"]).splitlines()
        row = f'<tr><td style="text-align: left;">Fleet: {"<br>".join(map(html.escape, lines))}</td></tr>'
        return table.replace("</table>", f"{row}</table>")

    async def _wait_until_connected(self, n: int, timeout: float | None) -> None:
        deadline = None if timeout is None else time.monotonic() + timeout
        while min(len(self._connected()), len(self.scheduler_info["workers"])) < n:
            if error := await self._startup_error():
                raise error
            if self.status in CLOSING_STATUSES or (deadline is not None and time.monotonic() > deadline):
                return
            await asyncio.sleep(0.02)

    async def _wait_for_workers(self, n_workers: int = 0, timeout: Any = None) -> None:
        waiting: Awaitable[None] = super()._wait_for_workers(n_workers, timeout)
        failure_check = asyncio.ensure_future(self._wait_until_connected(n_workers, None))
        done = asyncio.ensure_future(waiting)
        try:
            await asyncio.wait([done, failure_check], return_when=asyncio.FIRST_COMPLETED)
            if failure_check.done():
                failure_check.result()
            await done
        except WorkerStartTimeoutError as error:
            if hasattr(error, "add_note") and (status := await self._fleet_status()):
                verdict = self._describe(status["verdict"], status["now"])
                error.add_note("\n".join([f"The fleet is {verdict}", *_obstacles(status)]))
            raise
        finally:
            done.cancel()
            failure_check.cancel()


def _obstacles(status: FleetStatus) -> list[str]:
    """Returns the result of the fleet's check of its cluster, if that has found why it cannot start."""
    blocks = [group["blocked"] for group in status["groups"].values() if "blocked" in group]
    return sorted({blocked["obstacles"] for blocked in blocks if "obstacles" in blocked})


def _warnings(status: FleetStatus, are_workers_missing: bool) -> dict[str, str]:
    """Returns a message for each condition that requires action, or that explains missing workers.

    The keys ignore numbers, so that a changed count or time does not repeat a warning.
    """
    verdict, messages = status["verdict"], {text: text for text in _obstacles(status)}
    for condition in verdict["conditions"]:
        is_pause = condition["group"] is None and (verdict["suspended"] or verdict["shutdown"] is not None)
        is_notable = is_pause or condition["action"] == "advised" or bool(condition["details"])
        if condition["action"] == "required" or (are_workers_missing and is_notable):
            subject = f"fleet {status['fleet']!r}" if condition["group"] is None else f"worker group {condition['group']!r}"
            key = re.sub(r"\d+", "", " ".join([condition["message"], *condition["details"]]))
            messages[f"{subject} {key}"] = f"{subject}: {describe_condition(condition, status['now'])}"
    return messages
