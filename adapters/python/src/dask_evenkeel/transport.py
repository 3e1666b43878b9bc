"""A minimal HTTP client for the control API, blocking and asyncio, with one request per connection."""

from __future__ import annotations

import asyncio
import http.client
import json
import os
import ssl
from collections.abc import AsyncIterator, Awaitable, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from email.message import Message
from io import BytesIO
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

T = TypeVar("T")
FilePath = str | os.PathLike[str]
#: Seconds without data after which a stream counts as dead. The server sends a keepalive comment every 15 s.
READ_TIMEOUT = 60.0


class FleetError(Exception):
    """The control API rejected a request. The message gives the reason and often a remedy."""

    def __init__(self, status: int, detail: str) -> None:
        super().__init__(detail)
        #: The HTTP status code.
        self.status = status


@dataclass(frozen=True)
class Notice:
    """An event in the fleet: `started`, `drain`, `refuse`, `lost`, `backoff`, `halted`, `missed`, …"""

    kind: str
    #: The complete notice, as described in docs/http.md.
    data: Mapping[str, Any]
    #: The position in the stream. `notices(since=notice.id)` resumes after this notice.
    id: str

    @property
    def executor(self) -> str:
        """The id of the affected executor; empty if the notice is not about an executor."""
        return str(self.data.get("executor", ""))

    @property
    def cause(self) -> str:
        """Why an executor was lost, such as `oom_killed`; empty for other notices."""
        cause = self.data.get("cause", "")
        return str(next(iter(cause), "")) if isinstance(cause, Mapping) else str(cause)


def error_from_response(status: int, reason: str, body: bytes) -> FleetError:
    """Converts an error response into a `FleetError`."""
    try:
        detail = json.loads(body)["detail"]
    except (ValueError, KeyError, TypeError):
        detail = f"{status} {reason} {body.decode(errors='replace')[:200]}".strip()
    return FleetError(status, str(detail))


@dataclass
class AsyncResponse:
    """An HTTP response whose body is read incrementally with asyncio."""

    status: int
    reason: str
    headers: Message
    reader: asyncio.StreamReader

    def __post_init__(self) -> None:
        self._chunked = self.headers.get("Transfer-Encoding", "").lower() == "chunked"
        length = self.headers.get("Content-Length", "0" if self.status == 204 else None)
        #: Unread bytes of the body; None if the body ends when the connection closes.
        self._remaining = None if length is None else int(length)

    async def read_chunk(self) -> bytes:
        """Returns the next part of the body, or empty bytes at its end."""
        if self._chunked:
            size = int((await self.reader.readuntil(b"\r\n")).partition(b";")[0], 16)
            return (await self.reader.readexactly(size + 2))[:-2]
        if self._remaining is None:
            return await self.reader.read(1 << 16)
        size, self._remaining = self._remaining, 0
        return await self.reader.readexactly(size)

    async def read(self) -> bytes:
        """Returns the rest of the body."""
        chunks = []
        while chunk := await self.read_chunk():
            chunks.append(chunk)
        return b"".join(chunks)


def tls_context(ca_file: FilePath | None) -> ssl.SSLContext:
    """Returns a context that trusts the first of `ca_file`, `EVENKEEL_CA_FILE`, `EVENKEEL_CA_PEM` and the system's roots."""
    if path := ca_file or os.environ.get("EVENKEEL_CA_FILE"):
        return ssl.create_default_context(cadata=Path(path).expanduser().read_text())
    return ssl.create_default_context(cadata=os.environ.get("EVENKEEL_CA_PEM") or None)


class Transport:
    """Sends requests to the control API at one URL."""

    def __init__(
        self, url: str, token: str | None, timeout: float, token_file: FilePath | None = None, ca_file: FilePath | None = None
    ) -> None:
        if token is not None and token_file is not None:
            raise ValueError("pass either token or token_file, not both")
        parts = urlsplit(url if "://" in url else f"http://{url}")
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"{url!r} is not a valid control API URL; expected a URL such as http://127.0.0.1:7370")
        self.tls = tls_context(ca_file) if parts.scheme == "https" else None
        self.host = parts.hostname
        self.port = parts.port or (443 if self.tls else 80)
        self.authority = parts.netloc.rpartition("@")[2]
        self.path = parts.path.rstrip("/")
        self.token = token
        self.token_file = None if token_file is None else Path(token_file).expanduser().absolute()
        self.timeout = timeout

    def _current_token(self) -> str | None:
        """Returns the token. A file is read for every request, because service account tokens rotate."""
        if self.token_file is None:
            return self.token
        return self.token_file.read_text(encoding="utf-8-sig").partition("\n")[0].strip()

    def _headers(self, body: bytes, extra: Mapping[str, str]) -> dict[str, str]:
        headers = {"Host": self.authority, "Content-Length": str(len(body)), **extra}
        if body:
            headers["Content-Type"] = "application/json"
        if token := self._current_token():
            headers["Authorization"] = f"Bearer {token}"
        return headers

    @contextmanager
    def request(
        self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None
    ) -> Iterator[http.client.HTTPResponse]:
        """Sends a request and yields the response, which is readable until the context exits."""
        connection = (
            http.client.HTTPSConnection(self.host, self.port, timeout=self.timeout, context=self.tls)
            if self.tls
            else http.client.HTTPConnection(self.host, self.port, timeout=self.timeout)
        )
        try:
            connection.request(method, self.path + path, body, self._headers(body, headers or {}))
            response = connection.getresponse()
            if response.status >= 300:
                raise error_from_response(response.status, response.reason, response.read())
            if connection.sock:
                connection.sock.settimeout(READ_TIMEOUT)
            yield response
        finally:
            connection.close()

    @asynccontextmanager
    async def stream(
        self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None
    ) -> AsyncIterator[AsyncResponse]:
        """The asyncio version of `request`."""
        connecting = asyncio.open_connection(self.host, self.port, ssl=self.tls, limit=1 << 24)
        reader, writer = await with_timeout(connecting, self.timeout)
        try:
            head = [f"{method} {self.path}{path} HTTP/1.1", "Connection: close"]
            head += [f"{name}: {value}" for name, value in self._headers(body, headers or {}).items()]
            writer.write("\r\n".join([*head, "", ""]).encode() + body)
            await writer.drain()
            status_line, _, header_lines = (await with_timeout(reader.readuntil(b"\r\n\r\n"), self.timeout)).partition(b"\r\n")
            _, status, *reason = status_line.decode(errors="replace").split(" ", 2)
            response = AsyncResponse(int(status), " ".join(reason), http.client.parse_headers(BytesIO(header_lines)), reader)
            if response.status >= 300:
                raise error_from_response(response.status, response.reason, await with_timeout(response.read(), self.timeout))
            yield response
        except asyncio.IncompleteReadError as error:
            raise ConnectionResetError("the connection closed before the response was complete") from error
        finally:
            writer.close()


async def with_timeout(awaitable: Awaitable[T], timeout: float) -> T:
    """Like `asyncio.wait_for`, which before Python 3.12 swallows a cancellation that arrives just after the result."""
    task = asyncio.ensure_future(awaitable)
    try:
        if not (await asyncio.wait({task}, timeout=timeout))[0]:
            raise asyncio.TimeoutError
        return task.result()
    finally:
        task.cancel()
