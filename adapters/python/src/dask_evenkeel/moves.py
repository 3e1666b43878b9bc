"""Moves the results of a draining worker to other workers.

Dask's `retire_workers` moves nothing from a worker with actors, and never returns if one result cannot be pickled.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from typing import Any

from distributed.active_memory_manager import ActiveMemoryManagerExtension, ActiveMemoryManagerPolicy, Suggestion
from distributed.core import Status
from distributed.scheduler import Scheduler, TaskState, WorkerState

from dask_evenkeel.base import logger
from dask_evenkeel.worker_program import UNMOVABLE_OP

#: Results are checked in batches of this size, so that the first ones move while the others are checked.
BATCH_BYTES = 50 << 20
#: Seconds after which a transfer is requested again, as in Dask's memory manager. A recipient may have paused or died.
REPEAT_INTERVAL = 2.0


class Mover:
    """Moves one worker's results."""

    def __init__(self, scheduler: Scheduler, worker: WorkerState) -> None:
        self._scheduler, self._worker = scheduler, worker
        self._movable: set[TaskState] = set()
        self._unmovable: set[TaskState] = set()
        self._requested_at = 0.0

    def remaining(self) -> list[TaskState]:
        """Returns the results that only leaving workers hold, except actors and those that Dask has to compute again."""
        leaving = (Status.closing_gracefully, Status.closing)
        return [
            task
            for task in self._worker.has_what
            if all(holder.status in leaving for holder in task.who_has or ())
            and not (task.actor or (task in self._unmovable and _can_be_recomputed(task)))
        ]

    async def step(self) -> None:
        """Requests copies of the remaining results. Each is checked first, because a bad one would fail its whole transfer."""
        remaining = self.remaining()
        if time.monotonic() - self._requested_at > REPEAT_INTERVAL:
            self._request(self._movable.intersection(remaining))
        for batch in _batches(task for task in remaining if task not in self._movable and task not in self._unmovable):
            try:
                indexes = await getattr(self._scheduler.rpc(self._worker.address), UNMOVABLE_OP)(keys=[it.key for it in batch])
            except OSError:  # the worker is gone, or the next step tries again
                return
            unmovable = {batch[index] for index in indexes}
            self._warn(unmovable)
            self._unmovable |= unmovable
            self._movable |= set(batch) - unmovable
            self._request(set(batch) - unmovable)

    def _request(self, tasks: set[TaskState]) -> None:
        self._requested_at = time.monotonic()
        ActiveMemoryManagerExtension(self._scheduler, {_Replicate(tasks)}, register=False, start=False).run_once()

    def _warn(self, tasks: set[TaskState]) -> None:
        message = "cannot move results from worker %s, because they cannot be pickled: %s; %s"
        if recomputed := set(filter(_can_be_recomputed, tasks)):
            logger.warning(message, self._worker.name, some_keys(recomputed), "Dask will compute them again")
        if kept := tasks - recomputed:
            outcome = "the worker stays until they are released, because their inputs are gone"
            logger.warning(message, self._worker.name, some_keys(kept), outcome)


class _Replicate(ActiveMemoryManagerPolicy):
    """Lets Dask choose a recipient for each result, by the workers' memory use."""

    def __init__(self, tasks: set[TaskState]) -> None:
        self._tasks = tasks

    def run(self) -> Any:
        for task in self._tasks:
            yield Suggestion("replicate", task)


def some_keys(tasks: Iterable[TaskState]) -> str:
    """Returns the first few keys of `tasks`, for a message."""
    return ", ".join(sorted(str(task.key) for task in tasks)[:5])


def _can_be_recomputed(task: TaskState) -> bool:
    """Whether Dask can compute a result again. It cannot for scattered data, or after it has forgotten an input."""
    return task.run_spec is not None and not task.has_lost_dependencies


def _batches(tasks: Iterable[TaskState]) -> Iterator[list[TaskState]]:
    batch: list[TaskState] = []
    size = 0
    for task in tasks:
        batch.append(task)
        size += task.get_nbytes()
        if size >= BATCH_BYTES:
            yield batch
            batch, size = [], 0
    if batch:
        yield batch
