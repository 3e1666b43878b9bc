"""Clients for a fleet's control API: the blocking `Fleet`, and `AsyncFleet` for asyncio.

Neither needs Dask. docs/reference/http.md describes each request.
"""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping
from typing import Any, Literal, TypedDict
from urllib.parse import quote

from dask_evenkeel.listener import Listener
from dask_evenkeel.transport import READ_TIMEOUT, FilePath, FleetError, Notice, Transport, with_timeout
from dask_evenkeel.verdict import Verdict

__all__ = [
    "AsyncFleet",
    "Blocked",
    "Executor",
    "Fleet",
    "FleetError",
    "FleetStatus",
    "GroupStatus",
    "Life",
    "Notice",
    "PoolWait",
    "Verdict",
]

#: The response header that says what a request will cause.
EFFECT_HEADER = "Evenkeel-Effect"

End = Literal["delete", "drain", "leave"]
Reason = Literal["preempted", "evicted", "node_lost"]


class _OptionalBlocked(TypedDict, total=False):
    #: Each permission, quota and policy in the way of a fleet that has not created a pod yet.
    obstacles: str


class Blocked(_OptionalBlocked):
    """Why no executor of a group can start."""

    reason: str
    message: str
    #: Whether waiting cannot help.
    permanent: bool


class PoolWait(TypedDict):
    """Why some executors of a group wait for their pool."""

    reason: str
    message: str
    executors: int


class _OptionalGroupStatus(TypedDict, total=False):
    blocked: Blocked
    pool_wait: PoolWait


class GroupStatus(_OptionalGroupStatus):
    """The status of a group."""

    desired: int
    current: int
    ready: int
    by_class: dict[str, int]
    failures: int
    outdated: int
    rolling: int
    unmet: dict[str, dict[str, Any]]
    verdict: Verdict


class FleetStatus(TypedDict):
    """The status of a fleet."""

    fleet: str
    now: int
    at_target: bool
    groups: dict[str, GroupStatus]
    findings: list[dict[str, Any]]
    verdict: Verdict


Executor = TypedDict(
    "Executor",
    {
        "id": str,
        "number": int | None,
        "group": str,
        "class": str,
        "registered": bool,
        "counting": bool,
        "leaves_by": str | None,
    },
)
"""An executor that has not terminated."""


class Life(TypedDict):
    """An executor's history, termination and last output."""

    now: int
    id: str
    number: int | None
    group: str
    registered: bool
    node: str | None
    life: list[dict[str, Any]]
    end: dict[str, Any] | None
    waits: str | None
    log: str | None


Call = tuple[str, str, Mapping[str, Any] | None]


def _executor(executor: str, action: str, body: Mapping[str, Any] | None = None) -> Call:
    return "POST", f"/v1/executors/{quote(str(executor), safe='')}/{action}", body


def _group(method: str, group: str, body: Mapping[str, Any] | None = None, action: str = "") -> Call:
    return method, f"/v1/groups/{quote(group, safe='')}{action}", body


def _scale(group: str, target: int | None, release: Iterable[str], kill: Iterable[str]) -> Call:
    lists = {"release": list(release), "kill": list(kill)}
    body: dict[str, Any] = {key: ids for key, ids in lists.items() if ids}
    if target is not None:
        body["target"] = target
    return _group("PUT", group, body)


def _report(registered: Iterable[str], busy: Iterable[str], idle: Mapping[str, int], drained: Iterable[str]) -> Call:
    lists = {"registered": list(registered), "busy": list(busy), "drained": list(drained)}
    body: dict[str, Any] = {key: ids for key, ids in lists.items() if ids}
    if idle:
        body["idle"] = dict(idle)
    return "POST", "/v1/executors", body


def _failed(executor: str, reason: str, within: float | None) -> Call:
    body: dict[str, Any] = {"reason": reason}
    return _executor(executor, "failed", body if within is None else {**body, "within_ms": round(within * 1000)})


def _disrupted(executor: str, reason: Reason, within: float | None) -> Call:
    body: dict[str, Any] = {"reason": reason}
    return _executor(executor, "disrupted", body if within is None else {**body, "within_ms": round(within * 1000)})


def _encode(body: Mapping[str, Any] | None) -> bytes:
    return b"" if body is None else json.dumps(body).encode()


class Fleet:
    """A blocking client for a fleet's control API.

    `token_file` is read for every request. `ca_file` has the certificates to trust for an https URL, instead of the system's.
    The methods that change the fleet return the driver's description of what will happen. If a request can have no effect,
    they raise `FleetError` with status 409.

    >>> fleet = Fleet("http://127.0.0.1:7370")
    >>> print(fleet.scale("workers", 5))
    >>> for notice in fleet.notices():
    ...     print(notice.kind, notice.executor, notice.cause)
    """

    def __init__(
        self,
        url: str,
        token: str | None = None,
        timeout: float = 30.0,
        *,
        token_file: FilePath | None = None,
        ca_file: FilePath | None = None,
    ) -> None:
        self._transport = Transport(url, token, timeout, token_file, ca_file)

    def _request(self, call: Call) -> Any:
        method, path, body = call
        with self._transport.request(method, path, _encode(body)) as response:
            text = response.read()
        return json.loads(text) if text else None

    def _command(self, call: Call) -> str:
        method, path, body = call
        with self._transport.request(method, path, _encode(body)) as response:
            return response.headers.get(EFFECT_HEADER, "")

    def status(self) -> FleetStatus:
        """Returns the fleet's status."""
        status: FleetStatus = self._request(("GET", "/v1/fleet", None))
        return status

    def executors(self) -> list[Executor]:
        """Returns all executors that have not terminated."""
        executors: list[Executor] = self._request(("GET", "/v1/executors", None))["executors"]
        return executors

    def executor(self, executor: str) -> Life:
        """Returns an executor's history, termination and last output."""
        life: Life = self._request(("GET", f"/v1/executors/{quote(str(executor), safe='')}", None))
        return life

    def scale(self, group: str, target: int | None = None, *, release: Iterable[str] = (), kill: Iterable[str] = ()) -> str:
        """Sets a group's target and, in the same update, releases or kills the given executors."""
        return self._command(_scale(group, target, release, kill))

    def set_group(self, group: str, keys: Mapping[str, Any]) -> str:
        """Adds or replaces a group. `keys` has the same format as a group in a fleet file."""
        return self._command(_group("PUT", group, keys))

    def remove_group(self, group: str) -> str:
        """Removes a group and releases its executors."""
        return self._command(_group("DELETE", group))

    def roll(self, group: str) -> str:
        """Replaces the executors of a group one by one."""
        return self._command(_group("POST", group, action="/roll"))

    def suspend(self, suspended: bool = True) -> str:
        """Releases all executors and creates none until `suspend(False)` is called."""
        return self._command(("PUT", "/v1/fleet/suspension", {"suspended": suspended}))

    def resume(self) -> str:
        """Resumes a halted fleet."""
        return self._command(("POST", "/v1/fleet/resume", None))

    def shutdown(self, executors: End = "delete") -> str:
        """Shuts the fleet down. `executors` selects whether they are deleted, drained or left running."""
        return self._command(("POST", "/v1/fleet/shutdown", {"executors": executors}))

    def report(
        self,
        *,
        registered: Iterable[str] = (),
        busy: Iterable[str] = (),
        idle: Mapping[str, int] | None = None,
        drained: Iterable[str] = (),
    ) -> None:
        """Reports the state of several executors. Idle executors with a higher value in `idle` are removed later."""
        self._request(_report(registered, busy, idle or {}, drained))

    def release(self, executor: str) -> str:
        """Drains an executor, then deletes it. The target is unchanged."""
        return self._command(_executor(executor, "release"))

    def kill(self, executor: str) -> str:
        """Deletes an executor immediately. The target is unchanged."""
        return self._command(_executor(executor, "kill"))

    def failed(self, executor: str, reason: str, *, within: float | None = None) -> None:
        """Reports an executor as failed. With `within`, it first gets that many seconds to exit by itself."""
        self._request(_failed(executor, reason, within))

    def disrupted(self, executor: str, reason: Reason, *, within: float | None = None) -> None:
        """Reports that an executor will be lost in `within` seconds, so that the fleet replaces it."""
        self._request(_disrupted(executor, reason, within))

    def metrics(self, executor: str, metrics: Mapping[str, int]) -> None:
        """Reports an executor's metrics, such as `memory` in bytes."""
        self._request(_executor(executor, "metrics", metrics))

    def notices(self, since: str | None = None, patience: float = 10.0) -> Iterator[Notice]:
        """Yields new notices, or those after the notice whose id is `since` (`"0"`: all retained notices).

        A lost connection is reopened. The iterator ends once the server has been unreachable for `patience` seconds, which means
        that the fleet has shut down. If the server never responded, the last error is raised instead.
        """
        listener = Listener(since, patience)
        while True:
            with listener.connection(), self._transport.request("GET", "/v1/notices", headers=listener.headers()) as response:
                listener.on_connect(response.headers)
                for line in response:
                    yield from listener.feed(line)
            if listener.has_timed_out():
                return
            time.sleep(listener.retry_delay)


class AsyncFleet:
    """An asyncio client for a fleet's control API, with the same methods as `Fleet`."""

    def __init__(
        self,
        url: str,
        token: str | None = None,
        timeout: float = 30.0,
        *,
        token_file: FilePath | None = None,
        ca_file: FilePath | None = None,
    ) -> None:
        # Imported here, so that the blocking client and pool executors need only the standard library.
        from dask_evenkeel.async_transport import AsyncTransport

        self._transport = AsyncTransport(url, token, timeout, token_file, ca_file)

    async def _request(self, call: Call) -> Any:
        method, path, body = call
        async with self._transport.stream(method, path, _encode(body)) as response:
            text = await with_timeout(response.read(), self._transport.timeout)
        return json.loads(text) if text else None

    async def _command(self, call: Call) -> str:
        method, path, body = call
        async with self._transport.stream(method, path, _encode(body)) as response:
            return response.headers.get(EFFECT_HEADER, "")

    async def status(self) -> FleetStatus:
        """Returns the fleet's status."""
        status: FleetStatus = await self._request(("GET", "/v1/fleet", None))
        return status

    async def executors(self) -> list[Executor]:
        """Returns all executors that have not terminated."""
        executors: list[Executor] = (await self._request(("GET", "/v1/executors", None)))["executors"]
        return executors

    async def executor(self, executor: str) -> Life:
        """Returns an executor's history, termination and last output."""
        life: Life = await self._request(("GET", f"/v1/executors/{quote(str(executor), safe='')}", None))
        return life

    async def _log(self, executor: str, lines: int) -> str:
        """Returns the last `lines` of an executor's output."""
        async with self._transport.stream("GET", f"/v1/executors/{quote(executor, safe='')}/log?tail={lines}") as response:
            return (await with_timeout(response.read(), self._transport.timeout)).decode(errors="replace")

    async def scale(self, group: str, target: int | None = None, *, release: Iterable[str] = (), kill: Iterable[str] = ()) -> str:
        """Sets a group's target and, in the same update, releases or kills the given executors."""
        return await self._command(_scale(group, target, release, kill))

    async def set_group(self, group: str, keys: Mapping[str, Any]) -> str:
        """Adds or replaces a group. `keys` has the same format as a group in a fleet file."""
        return await self._command(_group("PUT", group, keys))

    async def remove_group(self, group: str) -> str:
        """Removes a group and releases its executors."""
        return await self._command(_group("DELETE", group))

    async def roll(self, group: str) -> str:
        """Replaces the executors of a group one by one."""
        return await self._command(_group("POST", group, action="/roll"))

    async def suspend(self, suspended: bool = True) -> str:
        """Releases all executors and creates none until `suspend(False)` is called."""
        return await self._command(("PUT", "/v1/fleet/suspension", {"suspended": suspended}))

    async def resume(self) -> str:
        """Resumes a halted fleet."""
        return await self._command(("POST", "/v1/fleet/resume", None))

    async def shutdown(self, executors: End = "delete") -> str:
        """Shuts the fleet down. `executors` selects whether they are deleted, drained or left running."""
        return await self._command(("POST", "/v1/fleet/shutdown", {"executors": executors}))

    async def report(
        self,
        *,
        registered: Iterable[str] = (),
        busy: Iterable[str] = (),
        idle: Mapping[str, int] | None = None,
        drained: Iterable[str] = (),
    ) -> None:
        """Reports the state of several executors. Idle executors with a higher value in `idle` are removed later."""
        await self._request(_report(registered, busy, idle or {}, drained))

    async def release(self, executor: str) -> str:
        """Drains an executor, then deletes it. The target is unchanged."""
        return await self._command(_executor(executor, "release"))

    async def kill(self, executor: str) -> str:
        """Deletes an executor immediately. The target is unchanged."""
        return await self._command(_executor(executor, "kill"))

    async def failed(self, executor: str, reason: str, *, within: float | None = None) -> None:
        """Reports an executor as failed. With `within`, it first gets that many seconds to exit by itself."""
        await self._request(_failed(executor, reason, within))

    async def disrupted(self, executor: str, reason: Reason, *, within: float | None = None) -> None:
        """Reports that an executor will be lost in `within` seconds, so that the fleet replaces it."""
        await self._request(_disrupted(executor, reason, within))

    async def metrics(self, executor: str, metrics: Mapping[str, int]) -> None:
        """Reports an executor's metrics, such as `memory` in bytes."""
        await self._request(_executor(executor, "metrics", metrics))

    async def notices(self, since: str | None = None, patience: float = 10.0) -> AsyncIterator[Notice]:
        """Yields new notices, or those after the notice whose id is `since`; see `Fleet.notices`."""
        listener = Listener(since, patience)
        while True:
            with listener.connection():
                async with self._transport.stream("GET", "/v1/notices", headers=listener.headers()) as response:
                    listener.on_connect(response.headers)
                    while chunk := await with_timeout(response.read_chunk(), READ_TIMEOUT):
                        for notice in listener.feed(chunk):
                            yield notice
            if listener.has_timed_out():
                return
            await asyncio.sleep(listener.retry_delay)
