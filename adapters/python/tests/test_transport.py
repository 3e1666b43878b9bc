"""Tests the control API clients against proxies and broken connections."""

from __future__ import annotations

import asyncio
import gc
import re
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from types import SimpleNamespace

import pytest

from conftest import TIMEOUT
from dask_evenkeel import AsyncFleet, Fleet, FleetError
from dask_evenkeel.transport import with_timeout

#: The server's behavior on one connection: bytes to send and seconds to stay idle. The connection then closes.
Script = list[bytes | float]
Serve = Callable[..., str]

UNAVAILABLE = b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 4\r\n\r\naway"


def test_cancellation_just_after_the_result_is_not_swallowed() -> None:
    async def complete_and_cancel() -> None:
        response = asyncio.get_running_loop().create_future()
        waiter = asyncio.ensure_future(with_timeout(response, TIMEOUT))
        await asyncio.sleep(0)
        response.set_result(b"")
        waiter.cancel()
        await waiter

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(complete_and_cancel())


def chunk(text: bytes) -> bytes:
    return b"%x\r\n%s\r\n" % (len(text), text)


def notices(*events: bytes, newest: bytes = b"7-0") -> bytes:
    """Returns the start of a streaming response."""
    head = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nLast-Event-ID: " + newest + b"\r\n\r\n"
    return head + b"".join(chunk(event) for event in events)


def started(number: int) -> bytes:
    return b'id: 7-%d\ndata: {"notice": "started"}\n\n' % number


@pytest.fixture
def requests() -> list[str]:
    """The requests that the server has received."""
    return []


@pytest.fixture
def advance_clock(monkeypatch: pytest.MonkeyPatch) -> Callable[[float], None]:
    """Returns a function that advances the listener's fake clock. Otherwise only retry delays advance it."""
    now = 0.0

    def advance_clock(seconds: float) -> None:
        nonlocal now
        now += seconds

    def retry_delay(_: object) -> float:
        advance_clock(0.1)
        return 0.001

    monkeypatch.setattr("dask_evenkeel.listener.time", SimpleNamespace(monotonic=lambda: now))
    monkeypatch.setattr("dask_evenkeel.listener.Listener.retry_delay", property(retry_delay))
    return advance_clock


@pytest.fixture
def serve(requests: list[str], advance_clock: Callable[[float], None]) -> Iterator[Serve]:
    """Starts a server that plays one script per connection and then stops listening."""
    servers: list[threading.Thread] = []

    def serve(*scripts: Script) -> str:
        listener = socket.create_server(("127.0.0.1", 0))
        listener.settimeout(TIMEOUT)

        def run() -> None:
            with listener:
                for response in scripts:
                    connection, _ = listener.accept()
                    with connection:
                        requests.append(connection.recv(1 << 16).decode())
                        for part in response:
                            if isinstance(part, bytes):
                                connection.sendall(part)
                            else:
                                advance_clock(part)

        servers.append(threading.Thread(target=run, daemon=True))
        servers[-1].start()
        return f"http://127.0.0.1:{listener.getsockname()[1]}"

    yield serve
    for server in servers:
        server.join(TIMEOUT)


@pytest.fixture(params=["blocking", "asyncio"])
def receive_ids(request: pytest.FixtureRequest) -> Callable[[str], list[str]]:
    """Returns a function that collects the ids of all notices from a URL."""

    def blocking(url: str) -> list[str]:
        return [notice.id for notice in Fleet(url).notices(patience=1)]

    async def with_asyncio(url: str) -> list[str]:
        return [notice.id async for notice in AsyncFleet(url).notices(patience=1)]

    return blocking if request.param == "blocking" else lambda url: asyncio.run(with_asyncio(url))


def test_reconnects_after_a_long_idle_connection_breaks(serve: Serve, receive_ids: Callable[[str], list[str]]) -> None:
    url = serve([notices(b":\n\n"), 1.5], [notices(started(1))])
    assert receive_ids(url) == ["7-1"]


def test_proxy_503_does_not_end_the_stream(serve: Serve, receive_ids: Callable[[str], list[str]]) -> None:
    assert receive_ids(serve([UNAVAILABLE], [notices(started(1))], [UNAVAILABLE], [notices(started(2))])) == ["7-1", "7-2"]
    with pytest.raises(FleetError, match="away"):
        receive_ids(serve([1.5, UNAVAILABLE]))


def test_reconnect_before_the_first_notice_keeps_the_position(
    serve: Serve, receive_ids: Callable[[str], list[str]], requests: list[str]
) -> None:
    assert receive_ids(serve([notices(newest=b"7-4")], [notices(started(5), newest=b"7-9")], [notices()])) == ["7-5"]
    resume_ids = [re.findall(r"(?im)^Last-Event-ID: (\S+)", request) for request in requests]
    assert resume_ids == [[], ["7-4"], ["7-5"]]


def test_async_client_handles_all_body_framings(serve: Serve, requests: list[str]) -> None:
    def executors(response: bytes) -> list[object]:
        return list(asyncio.run(AsyncFleet(serve([response])).executors()))

    head = b"HTTP/1.1 200 OK\r\n"
    chunked = head + b"Transfer-Encoding: chunked\r\n\r\n" + chunk(b'{"executors"') + chunk(b": [1]}")
    assert executors(chunked + b"0\r\n\r\n") == [1]
    assert executors(head + b'Content-Length: 18\r\n\r\n{"executors": [2]}') == [2]
    assert executors(head + b'\r\n{"executors": [3]}') == [3]
    assert all(" HTTP/1.1\r\n" in request for request in requests)
    for truncated in (chunked, chunked[:-4], head + b"Content-Length: 18\r\n\r\n", head):
        with pytest.raises(ConnectionError):
            executors(truncated)


def test_async_client_raises_the_operating_systems_error() -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(ConnectionRefusedError):
            asyncio.run(AsyncFleet(f"http://127.0.0.1:{closed.getsockname()[1]}").status())


@pytest.mark.parametrize("response", [b"SSH-2.0\r\n\r\n", b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n"])
def test_async_client_rejects_an_invalid_response(serve: Serve, response: bytes) -> None:
    with pytest.raises(ConnectionError):
        asyncio.run(AsyncFleet(serve([response])).status())


@pytest.mark.parametrize("response", [b"", notices(started(1))])
def test_cancelled_request_closes_its_connection(response: bytes, caplog: pytest.LogCaptureFixture) -> None:
    async def request_and_cancel() -> None:
        received, closed = asyncio.Event(), asyncio.Event()

        async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(response)
            received.set()
            with suppress(ConnectionError):
                await reader.read()
            writer.close()
            closed.set()

        async with await asyncio.start_server(handle, "127.0.0.1", 0) as server:
            request = asyncio.ensure_future(AsyncFleet(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}").status())
            await received.wait()
            await asyncio.sleep(0.05)
            request.cancel()
            await closed.wait()

    asyncio.run(asyncio.wait_for(request_and_cancel(), TIMEOUT))
    gc.collect()
    assert caplog.messages == []
