"""Tracks why a cluster's workers wait for their pool, and decides when the wait has lasted too long."""

from __future__ import annotations

import time

#: How `evenkeel hire` starts the line that gives the reason for its wait. It prints another line when the wait ends.
WAITING = "waiting for an executor: "
#: How that reason starts while the pool does not respond.
UNREACHABLE = "cannot reach the pool"
#: Seconds for which a pool may be unreachable: if it has never responded, which suggests a wrong URL, and otherwise.
FIRST_CONTACT_TIMEOUT, RECONNECT_TIMEOUT = 10.0, 120.0


def waiting_reason(log: str | None) -> str | None:
    """Returns why the `evenkeel hire` process with this log is waiting, or None if it is not."""
    last_line = (log or "").rstrip().rpartition("\n")[2]
    return last_line.removeprefix(WAITING) if last_line.startswith(WAITING) else None


class PoolQueue:
    """The wait of one group's workers."""

    def __init__(self, timeout: float | None) -> None:
        self._timeout = timeout
        self._reason: str | None = None
        self._waiting_since = self._unreachable_since = 0.0
        self._has_responded = False

    def update(self, reason: str | None, has_workers: bool) -> None:
        """Records why the group's first pending worker waits, and whether the group has a connected worker."""
        now = time.monotonic()
        if self._reason is None or has_workers:
            self._waiting_since = now
        if not self._is_unreachable():
            self._unreachable_since = now
        self._reason = reason
        self._has_responded |= has_workers or (reason is not None and not self._is_unreachable())

    def _is_unreachable(self) -> bool:
        return self._reason is not None and self._reason.startswith(UNREACHABLE)

    def failure(self) -> str | None:
        """Returns an error message if the group has waited too long for its first worker."""
        now = time.monotonic()
        if self._reason is not None and self._timeout is not None and now - self._waiting_since >= self._timeout:
            return f"the pool provided no worker within {self._timeout:g} s: {self._reason}"
        limit = RECONNECT_TIMEOUT if self._has_responded else FIRST_CONTACT_TIMEOUT
        return self._reason if self._is_unreachable() and now - self._unreachable_since >= limit else None
