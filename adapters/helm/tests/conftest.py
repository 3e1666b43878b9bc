"""The chart's tests run on a real node: `.ci/before-release chart` and `.ci/nightly keda` install what they need."""

import os

import pytest

from cluster import force_delete_fleets, install_operator


def pytest_terminal_summary(terminalreporter):
    """Reports skipped tests to CI, which fails on those that .ci/expected-skips does not list."""
    if path := os.environ.get("EVENKEEL_SKIP_LOG"):
        with open(path, "a") as log:
            for report in terminalreporter.stats.get("skipped", []):
                log.write(f"{report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}\n")


@pytest.fixture(scope="session", autouse=True)
def operator():
    install_operator()


@pytest.fixture(autouse=True)
def delete_fleets():
    yield
    force_delete_fleets()
