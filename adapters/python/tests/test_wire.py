"""The client of the control API where proxies answer, and where connections break."""

from __future__ import annotations

import asyncio
import socket
import threading
from collections.abc import Callable, Iterator
from types import SimpleNamespace

import pytest

from conftest import PATIENCE
from dask_evenkeel import AsyncFleet, Fleet, FleetError
from dask_evenkeel.wire import within

#: What a server sends, and for how many seconds it is silent; then the connection ends.
Answer = list[bytes | float]
Serve = Callable[..., str]

AWAY = b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 4\r\n\r\naway"


def test_who_is_cancelled_just_after_the_answer_ends() -> None:
    async def both_at_once() -> None:
        answer = asyncio.get_running_loop().create_future()
        asking = asyncio.ensure_future(within(answer, PATIENCE))
        await asyncio.sleep(0)
        answer.set_result(b"")
        asking.cancel()
        await asking

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(both_at_once())


def chunk(text: bytes) -> bytes:
    return b"%x\r\n%s\r\n" % (len(text), text)


def notices(*events: bytes, newest: bytes = b"7-0") -> bytes:
    """The beginning of an answer that goes on."""
    head = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nLast-Event-ID: " + newest + b"\r\n\r\n"
    return head + b"".join(chunk(event) for event in events)


def started(number: int) -> bytes:
    return b'id: 7-%d\ndata: {"notice": "started"}\n\n' % number


@pytest.fixture
def requests() -> list[str]:
    """What the server was asked."""
    return []


@pytest.fixture
def passes(monkeypatch: pytest.MonkeyPatch) -> Callable[[float], None]:
    """Lets time pass for who listens. Else it does only by the pauses between connections, however slow the machine is."""
    now = 0.0

    def passes(seconds: float) -> None:
        nonlocal now
        now += seconds

    def pause(_: object) -> float:
        passes(0.1)
        return 0.001

    monkeypatch.setattr("dask_evenkeel.listener.time", SimpleNamespace(monotonic=lambda: now))
    monkeypatch.setattr("dask_evenkeel.listener.Listener.pause", property(pause))
    return passes


@pytest.fixture
def serve(requests: list[str], passes: Callable[[float], None]) -> Iterator[Serve]:
    """Gives these answers, each to one connection. Then nobody is there."""
    servers: list[threading.Thread] = []

    def serve(*answers: Answer) -> str:
        listener = socket.create_server(("127.0.0.1", 0))
        listener.settimeout(PATIENCE)

        def run() -> None:
            with listener:
                for answer in answers:
                    connection, _ = listener.accept()
                    with connection:
                        requests.append(connection.recv(1 << 16).decode())
                        for part in answer:
                            if isinstance(part, bytes):
                                connection.sendall(part)
                            else:
                                passes(part)

        servers.append(threading.Thread(target=run, daemon=True))
        servers[-1].start()
        return f"http://127.0.0.1:{listener.getsockname()[1]}"

    yield serve
    for server in servers:
        server.join(PATIENCE)


@pytest.fixture(params=["plain", "asyncio"])
def hear(request: pytest.FixtureRequest) -> Callable[[str], list[str]]:
    """The ids of all notices that come."""

    def plain(url: str) -> list[str]:
        return [notice.id for notice in Fleet(url).notices(patience=1)]

    async def by_asyncio(url: str) -> list[str]:
        return [notice.id async for notice in AsyncFleet(url).notices(patience=1)]

    return plain if request.param == "plain" else lambda url: asyncio.run(by_asyncio(url))


def test_a_connection_that_breaks_after_long_silence_is_taken_up_again(serve: Serve, hear: Callable[[str], list[str]]) -> None:
    url = serve([notices(b":\n\n"), 1.5], [notices(started(1))])
    assert hear(url) == ["7-1"]


def test_a_proxy_whose_server_is_away_does_not_end_the_notices(serve: Serve, hear: Callable[[str], list[str]]) -> None:
    assert hear(serve([AWAY], [notices(started(1))], [AWAY], [notices(started(2))])) == ["7-1", "7-2"]
    with pytest.raises(FleetError, match="away"):
        hear(serve([1.5, AWAY]))


def test_who_has_heard_nothing_yet_goes_on_where_it_began(
    serve: Serve, hear: Callable[[str], list[str]], requests: list[str]
) -> None:
    assert hear(serve([notices(newest=b"7-4")], [notices(started(5), newest=b"7-9")], [notices()])) == ["7-5"]
    asked = [[line[15:] for line in it.splitlines() if line.startswith("Last-Event-ID: ")] for it in requests]
    assert asked == [[], ["7-4"], ["7-5"]]


def test_asyncio_speaks_as_proxies_do(serve: Serve, requests: list[str]) -> None:
    def executors(answer: bytes) -> list[object]:
        return list(asyncio.run(AsyncFleet(serve([answer])).executors()))

    head = b"HTTP/1.1 200 OK\r\n"
    in_chunks = head + b"Transfer-Encoding: chunked\r\n\r\n" + chunk(b'{"executors"') + chunk(b": [1]}")
    assert executors(in_chunks + b"0\r\n\r\n") == [1]
    assert executors(head + b'Content-Length: 18\r\n\r\n{"executors": [2]}') == [2]
    assert executors(head + b'\r\n{"executors": [3]}') == [3]
    assert all(" HTTP/1.1\r\n" in request for request in requests)
    for cut_off in (in_chunks, in_chunks[:-4], head + b"Content-Length: 18\r\n\r\n", head):
        with pytest.raises(ConnectionError):
            executors(cut_off)
