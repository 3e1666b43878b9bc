"""Dask clusters managed by Evenkeel, and clients for Evenkeel's control API.

>>> from dask_evenkeel import EvenkeelCluster
>>> cluster = EvenkeelCluster(n_workers=4)
>>> client = cluster.get_client()
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from dask_evenkeel.command import CommandError, Run, find_command
from dask_evenkeel.fleet import AsyncFleet, Fleet, FleetError, Notice
from dask_evenkeel.pool import Pool

if TYPE_CHECKING:
    from dask_evenkeel.cluster import EvenkeelCluster, WorkersFailed
    from dask_evenkeel.connection import connect

__all__ = [
    "AsyncFleet",
    "CommandError",
    "EvenkeelCluster",
    "Fleet",
    "FleetError",
    "Notice",
    "Pool",
    "Run",
    "WorkersFailed",
    "connect",
    "find_command",
]


def __getattr__(name: str) -> Any:
    # Imported lazily, so that programs without Dask can use the rest of the package.
    if name in ("EvenkeelCluster", "WorkersFailed"):
        from dask_evenkeel import cluster

        return getattr(cluster, name)
    if name == "connect":
        from dask_evenkeel.connection import connect

        return connect
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
