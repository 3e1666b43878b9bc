"""The state and helpers that the mixins of `EvenkeelCluster` share."""

from __future__ import annotations

import asyncio
import datetime
import logging
from collections.abc import Coroutine
from typing import Any

from distributed.deploy.cluster import Cluster
from distributed.scheduler import WorkerState

from dask_evenkeel.fleet import AsyncFleet, FleetError
from dask_evenkeel.scheduler import EvenkeelScheduler
from dask_evenkeel.workers import Workers

logger = logging.getLogger("dask_evenkeel.cluster")

#: The default group, which `adapt` controls and `scale` uses unless another is named.
GROUP = "workers"
#: Errors from a rejected or unanswered control API request. Before Python 3.11, `asyncio.TimeoutError` is not an `OSError`.
REQUEST_ERRORS = (FleetError, OSError, asyncio.TimeoutError)


class ClusterBase(Cluster):
    """Base class of the mixins: shared state, and tracking of background tasks."""

    #: Dask's scheduler, once the cluster is started.
    scheduler: EvenkeelScheduler
    _are_pods: bool
    _groups: dict[str, Workers]
    _targets: dict[str, int]
    _api: AsyncFleet | None
    #: Names of the workers that have been released and are draining.
    _draining: set[str]
    #: Names of the draining workers that were removed by adaptive scaling.
    _removed_by_adaptive: set[str]
    _tasks: set[asyncio.Future[Any]]

    @property
    def _fleet(self) -> AsyncFleet:
        if self._api is None:
            raise RuntimeError("the cluster has not been started; await it first")
        return self._api

    @property
    def _is_adapting(self) -> bool:
        return self._adaptive is not None and self._adaptive.state != "stopped"

    def _connected(self) -> dict[str, WorkerState]:
        # The user's thread calls this while the scheduler's thread changes the workers. A plain dict's view is copied
        # atomically, but a SortedDict's is not.
        workers: list[WorkerState] = list(dict.values(self.scheduler.workers)) if self.scheduler else []
        return {str(worker.name): worker for worker in sorted(workers, key=lambda worker: worker.address)}

    def _warn(self, message: str) -> None:
        """Logs a warning, and keeps it for `get_logs`."""
        self._cluster_manager_logs.append((datetime.datetime.now(), message))
        logger.warning("%s", message)

    def _spawn(self, coroutine: Coroutine[Any, Any, Any]) -> None:
        task = asyncio.ensure_future(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._on_task_done)

    def _on_task_done(self, task: asyncio.Future[Any]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()):
            # A request about an executor that is gone, or to a command that has exited, needs no further handling.
            level = logging.DEBUG if isinstance(error, REQUEST_ERRORS) else logging.ERROR
            logger.log(level, "%s", error, exc_info=error)
