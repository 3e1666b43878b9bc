"""Reports why workers are pending or cannot start."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Mapping
from contextlib import suppress
from typing import Any

from distributed.core import Status
from distributed.metrics import time as dask_time
from distributed.protocol.pickle import dumps

from dask_evenkeel.base import REQUEST_ERRORS, logger
from dask_evenkeel.fleet import GroupStatus
from dask_evenkeel.lifecycle import WorkerLifecycle
from dask_evenkeel.pool_queue import PoolQueue

#: Cluster statuses in which no more workers will connect.
CLOSING_STATUSES = (Status.closing, Status.closed)
#: Seconds between checks for the reasons why workers are pending.
PENDING_CHECK_INTERVAL = 5.0
#: The same for workers from a pool, which normally connect in less than a second.
POOL_CHECK_INTERVAL = 1.0
#: Seconds after which a running worker that has not reached the scheduler causes a warning.
CONNECT_WARNING_DELAY = 60.0


class WorkersFailed(RuntimeError):
    """No worker can start. The message contains the reason and the last output of a failed worker."""


class PendingWorkers(WorkerLifecycle):
    """Logs why workers are pending, and fails waiting calls and tasks if no worker can start."""

    _fatal_error: Exception | None
    #: The wait of each group that hires from a pool.
    _pool_queues: dict[str, PoolQueue]

    def _on_backoff(self, group: str, started: bool) -> None:
        if started:
            self._failing[group] = f"workers of group {group!r} fail to start: {self._last_failure}"
        else:
            self._failing.pop(group, None)

    async def _startup_error(self) -> Exception | None:
        """Returns the error to raise if no worker is connected and none is expected to start, otherwise None."""
        if self._connected():
            return None
        if self._fatal_error:
            return self._fatal_error
        active_groups = {group for group, target in self._targets.items() if target}
        timeouts = [group in self._pool_queues and self._pool_queues[group].failure() for group in sorted(active_groups)]
        if timeouts and all(timeouts):
            return WorkersFailed("\n".join(map(str, timeouts)))
        if not active_groups or not active_groups <= self._failing.keys():
            return None
        with suppress(*REQUEST_ERRORS):
            groups = (await self._fleet.status())["groups"]
            if all(group in self._failing and self._has_failed(groups.get(group)) for group in active_groups):
                return WorkersFailed("\n".join(self._failing[group] for group in sorted(active_groups)))
        return None

    def _has_failed(self, status: GroupStatus | None) -> bool:
        """Whether a group in backoff should be given up."""
        if status is None or (blocked := status.get("blocked")) is None:
            return False
        # A pod may have failed because of its node, so wait for a probe, which may use another node.
        reasons = ("probe_failed",) if self._are_pods else ("backoff", "probe_failed")
        return blocked["permanent"] or blocked["reason"] in reasons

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

    async def _log_pending_reasons(self) -> None:
        """Logs each reason why workers are pending, such as insufficient cluster capacity, once."""
        logged: set[str] = set()
        first_seen: dict[str, float] = {}
        while True:
            uses_pool = any(workers.pool for workers in self._groups.values())
            await asyncio.sleep(POOL_CHECK_INTERVAL if uses_pool else PENDING_CHECK_INTERVAL)
            if len(self._connected()) >= sum(self._targets.values()):
                logged.clear()
                for queue in self._pool_queues.values():
                    queue.update(None)
                continue
            with suppress(*REQUEST_ERRORS):
                groups = (await self._fleet.status())["groups"]
                reasons = [reason for group in groups.values() for unmet in group["unmet"].values() for reason in unmet["says"]]
                messages = {f"workers are pending: {reason['says']}" for reason in reasons if not reason["failed"]}
                messages |= {f"workers are waiting for the pool: {reason}" for reason in self._update_pool_queues(groups)}
                unregistered = {
                    executor["id"]
                    for executor in await self._fleet.executors()
                    if executor["class"] == "running" and not executor["registered"] and not executor.get("waiting_for_pool")
                }
                first_seen = {name: first_seen.get(name, time.monotonic()) for name in unregistered}
                if first_seen and time.monotonic() - min(first_seen.values()) > CONNECT_WARNING_DELAY:
                    messages.add(
                        f"workers are running but cannot reach the scheduler at {self.scheduler_address}: "
                        "check firewalls and network policies"
                    )
                for reason in sorted(messages - logged):
                    logger.warning("%s", reason)
                logged |= messages

    def _update_pool_queues(self, groups: Mapping[str, GroupStatus]) -> list[str]:
        """Updates `_pool_queues`, and returns the reason for each group whose workers wait for a pool."""
        reasons = []
        for group, workers in self._groups.items():
            if workers.pool:
                queue = self._pool_queues.setdefault(group, PoolQueue(workers.pool.timeout))
                queue.update(groups.get(group))
                if queue.reason is not None:
                    reasons.append(queue.reason)
        return reasons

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
        finally:
            done.cancel()
            failure_check.cancel()
