"""Shared fixtures and helpers for tests that run clusters of local processes."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from dask_evenkeel import EvenkeelCluster

#: Default timeout in seconds. It is generous because CI machines can be slow.
TIMEOUT = 60.0


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Reports skipped tests to CI, which fails on those that .ci/expected-skips does not list."""
    if path := os.environ.get("EVENKEEL_SKIP_LOG"):
        with open(path, "a") as log:
            for report in terminalreporter.stats.get("skipped", []):
                log.write(f"{report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}\n")


def until(condition: Callable[[], Any], timeout: float = TIMEOUT) -> Any:
    """Polls `condition` until it returns a truthy value, and returns that value."""
    deadline = time.monotonic() + timeout
    while not (value := condition()):
        assert time.monotonic() < deadline, f"condition not met within {timeout:g} s"
        time.sleep(0.02)
    return value


class Gate(NamedTuple):
    """Blocks tasks until the test opens the gate."""

    #: Runs as a task or inside one. Blocks until the gate is open, then returns its argument.
    wait: Callable[[Any], Any]
    open: Callable[[], None]


@pytest.fixture
def gate(tmp_path: Path) -> Gate:
    file = tmp_path / "gate"

    def wait(value: Any) -> Any:  # a local function is pickled by value
        while not os.path.exists(file):
            time.sleep(0.02)
        return value

    return Gate(wait, file.touch)


@pytest.fixture
def make_cluster() -> Iterator[Callable[..., EvenkeelCluster]]:
    """A factory for clusters that are closed after the test."""
    clusters: list[EvenkeelCluster] = []

    def make_cluster(n_workers: int = 2, **options: Any) -> EvenkeelCluster:
        options.setdefault("scheduler_options", {"dashboard_address": ":0"})
        clusters.append(EvenkeelCluster(n_workers, threads_per_worker=1, **options))
        return clusters[-1]

    yield make_cluster
    for cluster in clusters:
        cluster.close()


@pytest.fixture
def make_pool(tmp_path: Path) -> Iterator[Callable[..., Any]]:
    """A factory for a `PoolDriver` that is stopped after the test."""
    from pool_driver import PoolDriver

    drivers: list[PoolDriver] = []

    def make_pool(target: int, **options: Any) -> PoolDriver:
        drivers.append(PoolDriver(tmp_path / "pool", target, **options))
        return drivers[-1]

    yield make_pool
    for driver in drivers:
        driver.stop()
