"""The asyncio HTTP client for the control API, with one request per connection.

It uses Tornado's connection class, because `AsyncHTTPClient` can neither pause nor close a streaming response.
"""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import AsyncIterator, Awaitable, Mapping
from contextlib import asynccontextmanager, suppress
from typing import Any

from tornado.http1connection import HTTP1Connection, HTTP1ConnectionParameters
from tornado.httputil import HTTPHeaders, HTTPMessageDelegate, RequestStartLine, ResponseStartLine
from tornado.iostream import IOStream, StreamClosedError
from tornado.netutil import DefaultLoopResolver
from tornado.tcpclient import TCPClient

from dask_evenkeel.transport import Transport, error_from_response, with_timeout


class AsyncResponse(HTTPMessageDelegate):
    """An HTTP response whose body is read incrementally."""

    def __init__(self) -> None:
        self.status = 0
        self.reason = ""
        self.headers = HTTPHeaders()
        #: Set when the headers have arrived, or the connection has ended.
        self._started = asyncio.Event()
        #: The parts of the body, followed by empty bytes. The limit pauses the connection until the reader catches up.
        self._chunks: asyncio.Queue[bytes] = asyncio.Queue(maxsize=1)
        self._is_complete = False

    def headers_received(self, start_line: RequestStartLine | ResponseStartLine, headers: HTTPHeaders) -> None:
        if isinstance(start_line, ResponseStartLine) and start_line.code >= 200:
            self.status, self.reason, self.headers = start_line.code, start_line.reason or "", headers
            self._started.set()

    def data_received(self, chunk: bytes) -> Awaitable[None] | None:
        return self._chunks.put(chunk) if chunk else None

    def finish(self) -> None:
        self._is_complete = True

    async def receive(self, connection: HTTP1Connection) -> None:
        """Receives the response until it ends or the connection closes."""
        with suppress(OSError):
            await connection.read_response(self)
        self._started.set()
        await self._chunks.put(b"")

    async def wait_for_headers(self) -> None:
        """Waits until `status`, `reason` and `headers` are set."""
        await self._started.wait()
        if not self.status:
            raise ConnectionResetError("the connection closed without a valid response")

    async def read_chunk(self) -> bytes:
        """Returns the next part of the body, or empty bytes at its end."""
        chunk = await self._chunks.get()
        if not chunk and not self._is_complete:
            raise ConnectionResetError("the connection closed before the response was complete")
        return chunk

    async def read(self) -> bytes:
        """Returns the rest of the body."""
        chunks = []
        while chunk := await self.read_chunk():
            chunks.append(chunk)
        return b"".join(chunks)


class _Resolver(DefaultLoopResolver):
    """Resolves IP addresses without the thread pool, which is gone by the time that an `atexit` handler closes a cluster."""

    async def resolve(self, host: str, port: int, family: socket.AddressFamily = socket.AF_UNSPEC) -> list[tuple[int, Any]]:
        try:
            found = socket.getaddrinfo(host, port, family, socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        except socket.gaierror:
            return await super().resolve(host, port, family)
        return [(address_family, address) for address_family, _, _, _, address in found]


class AsyncTransport(Transport):
    """Sends requests to the control API at one URL, with asyncio."""

    @asynccontextmanager
    async def stream(
        self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None
    ) -> AsyncIterator[AsyncResponse]:
        """The asyncio version of `request`."""
        request_headers = HTTPHeaders({"Connection": "close", **self._headers(body, headers or {})})
        connection = await with_timeout(self._connect(), self.timeout)
        response = AsyncResponse()
        receiving = asyncio.ensure_future(response.receive(connection))
        try:
            connection.write_headers(RequestStartLine(method, self.path + path, "HTTP/1.1"), request_headers, body)
            await with_timeout(response.wait_for_headers(), self.timeout)
            if response.status >= 300:
                raise error_from_response(response.status, response.reason, await with_timeout(response.read(), self.timeout))
            yield response
        finally:
            receiving.cancel()
            connection.close()

    async def _connect(self) -> HTTP1Connection:
        try:
            stream = await TCPClient(_Resolver()).connect(self.host, self.port, ssl_options=self.tls)
        except StreamClosedError as error:
            # Callers expect the operating system's error, such as `ConnectionRefusedError`.
            raise error.real_error or ConnectionResetError("the connection closed while it was being opened") from None
        _deliver_each_chunk(stream)
        # The stream of notices has no end, so its size must not be limited.
        parameters = HTTP1ConnectionParameters(no_keep_alive=True, max_body_size=sys.maxsize)
        return HTTP1Connection(stream, is_client=True, params=parameters)


def _deliver_each_chunk(stream: IOStream) -> None:
    """Makes Tornado deliver each chunk of a body before it reads the size of the next one.

    Tornado 6.6 collects chunks for as long as its reads complete immediately, and discards them if the connection then breaks.
    That would lose the last notices of a driver that has crashed.
    """
    read_until = stream.read_until

    async def read_until_later(delimiter: bytes, max_bytes: int | None = None) -> bytes:
        return await read_until(delimiter, max_bytes)

    stream.read_until = read_until_later  # type: ignore[method-assign]
