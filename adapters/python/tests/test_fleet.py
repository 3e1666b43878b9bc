"""Tests the control API clients against a simulated cluster."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest

from conftest import until
from dask_evenkeel import AsyncFleet, CommandError, Fleet, FleetError, Run, find_command

FILE = {"fleet": "test", "cluster": "fake", "groups": {"small": {"target": 2, "image": "worker:1"}}}


@pytest.fixture
def run(tmp_path: Path) -> Iterator[Run]:
    run = Run(str(tmp_path), FILE)
    yield run
    run.end()


def test_blocking_client(run: Run) -> None:
    fleet = Fleet(run.url, run.token)
    kinds = {}
    for notice in fleet.notices(since="0"):
        kinds[notice.executor] = notice.kind
        if len(kinds) == 2:
            break
    assert kinds == {"1-1": "started", "1-2": "started"}
    fleet.report(registered=kinds)
    until(lambda: fleet.status()["at_target"])
    fleet.scale("small", 1, release=["1-2"])
    received = (notice for notice in fleet.notices(since=notice.id) if notice.kind in ("drain", "lost"))
    assert next(received).executor == "1-2"
    fleet.report(drained=["1-2"])
    lost = next(received)
    assert (lost.executor, lost.cause) == ("1-2", "released")
    assert [executor["id"] for executor in fleet.executors()] == ["1-1"]
    fleet.set_group("large", {"target": 1, "image": "worker:2"})
    until(lambda: len(fleet.executors()) == 2)
    fleet.remove_group("large")
    assert fleet.executor("1-1")["group"] == "small"
    fleet.shutdown()
    assert run.wait(30)


def test_asyncio(run: Run) -> None:
    async def engine() -> list[str]:
        fleet = AsyncFleet(run.url, run.token)
        received: list[str] = []
        async for notice in fleet.notices(since="0", patience=1):
            received.append(notice.cause or notice.kind)
            if notice.kind == "started":
                await fleet.report(registered=[notice.executor])
            if received == ["started"] * 2:
                await fleet.failed(notice.executor, "it hangs")
            if notice.cause == "unhealthy":
                await fleet.shutdown()
        return received

    assert asyncio.run(asyncio.wait_for(engine(), 60))[:3] == ["started", "started", "unhealthy"]


def test_errors_have_status_and_reason(run: Run) -> None:
    fleet = Fleet(run.url, run.token)
    with pytest.raises(FleetError, match="no-such-group") as error:
        fleet.scale("no-such-group", 1)
    assert error.value.status == 404
    with pytest.raises(FleetError) as error:
        Fleet(run.url).status()
    assert error.value.status == 401
    with pytest.raises(ValueError, match="not a valid control API URL"):
        Fleet("ftp://a")


def test_invalid_fleet_file_raises_command_error(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match="imagine"):
        Run(tmp_path, {**FILE, "groups": {"small": {"imagine": "worker:1"}}})


def test_missing_command_is_named_in_the_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_BIN", "/nowhere/evenkeel")
    with pytest.raises(CommandError, match="/nowhere/evenkeel"):
        find_command()
