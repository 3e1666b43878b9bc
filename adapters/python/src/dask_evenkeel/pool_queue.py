"""Tracks why a cluster's workers wait for their pool, and decides when the wait has lasted too long."""

from __future__ import annotations

import time

from dask_evenkeel.fleet import GroupStatus


class PoolQueue:
    """The wait of one group's workers."""

    def __init__(self, timeout: float | None) -> None:
        self._timeout = timeout
        #: Why the group's first pending worker waits, or None if no worker does.
        self.reason: str | None = None
        self._waiting_since = 0.0

    def update(self, status: GroupStatus | None) -> None:
        """Records the group's status. None means that no worker waits."""
        if status is None or (wait := status.get("pool_wait")) is None:
            self.reason = None
            return
        if self.reason is None or status["ready"]:
            self._waiting_since = time.monotonic()
        self.reason = wait["message"]

    def failure(self) -> str | None:
        """Returns an error message if the group has waited too long for its first worker."""
        if self.reason is not None and self._timeout is not None and time.monotonic() - self._waiting_since >= self._timeout:
            return f"the pool provided no worker within {self._timeout:g} s: {self.reason}"
        return None
