"""Parses the stream of notices (server-sent events) and tracks its position across reconnects."""

from __future__ import annotations

import asyncio
import http.client
import json
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from email.message import Message

from dask_evenkeel.transport import FleetError, Notice

#: Status codes with which a proxy reports that its upstream server is unavailable.
UNAVAILABLE = (502, 503, 504)


class Listener:
    """A subscription to the notices after `since`. It ends when the server has been unreachable for `timeout` seconds."""

    def __init__(self, since: str | None, timeout: float) -> None:
        self._since = since
        self._timeout = timeout
        #: When the last connection closed, or the subscription began.
        self._unreachable_since = time.monotonic()
        #: Whether the server has responded on any connection, and on the current one.
        self._ever_connected = self._connected = False
        self._buffer = b""
        self._fields: dict[str, str] = {}

    @contextmanager
    def connection(self) -> Iterator[None]:
        """Wraps one connection attempt, and suppresses the errors that call for a reconnect."""
        self._connected = False
        try:
            yield
        except (FleetError, OSError, http.client.HTTPException, asyncio.TimeoutError) as error:
            is_fatal = isinstance(error, FleetError) and error.status not in UNAVAILABLE
            if is_fatal or (self.has_timed_out() and not self._ever_connected):
                raise
        if self._connected:
            self._unreachable_since = time.monotonic()

    def headers(self) -> dict[str, str]:
        """Returns the request headers that resume the stream after the last notice."""
        return {} if self._since is None else {"Last-Event-ID": self._since}

    def on_connect(self, headers: Message | Mapping[str, str]) -> None:
        """Resets the parser when the server has responded with `headers`."""
        self._ever_connected = self._connected = True
        self._buffer, self._fields = b"", {}
        # Record the stream's position now, or a reconnect before the first notice would skip notices.
        if self._since is None:
            self._since = headers.get("Last-Event-ID")

    def feed(self, chunk: bytes) -> Iterator[Notice]:
        """Parses the next chunk of the response, and yields the notices that it completes."""
        *lines, self._buffer = (self._buffer + chunk).split(b"\n")
        for line in lines:
            if text := line.decode().rstrip("\r"):
                name, _, value = text.partition(":")
                self._fields[name] = value.removeprefix(" ")
                continue
            fields, self._fields = self._fields, {}
            if "data" in fields:
                data = json.loads(fields["data"])
                self._since = fields.get("id", "")
                yield Notice(str(data.get("notice", "")), data, self._since)

    def has_timed_out(self) -> bool:
        """Whether the server has been unreachable for the whole timeout."""
        return time.monotonic() - self._unreachable_since >= self._timeout

    @property
    def retry_delay(self) -> float:
        """Seconds to wait before reconnecting."""
        return min(0.5, self._timeout / 10)
