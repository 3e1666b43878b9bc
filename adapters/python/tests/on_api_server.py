"""Tests clusters of pods on a real API server without nodes, so no pod runs. Run it in a checkout:

cargo build --workspace --bins && pytest adapters/python/tests/on_api_server.py
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from conftest import until
from dask_evenkeel import EvenkeelCluster, WorkersFailed

CONTROL_PLANE = os.environ.get("EVENKEEL_CONTROL_PLANE") or Path(__file__).parents[3] / "target/debug/control-plane"


@pytest.fixture(autouse=True)
def _api_server(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    # The program prints the path of its kubeconfig, and runs until its standard input closes.
    with subprocess.Popen([CONTROL_PLANE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        kubeconfig = process.stdout.readline().strip()
        assert kubeconfig, "the control plane did not start"
        monkeypatch.setenv("KUBECONFIG", kubeconfig)
        yield
        process.communicate()


def test_second_cluster_of_the_same_name_says_why_it_waits(
    make_cluster: Callable[..., EvenkeelCluster], caplog: pytest.LogCaptureFixture
) -> None:
    options = {"name": "analysis", "image": "dask:1", "host": "127.0.0.1"}
    first = make_cluster(1, **options)
    until(lambda: first.sync(first._fleet.executors))
    second = make_cluster(1, **options)
    warning = until(lambda: second.get_logs(scheduler=False, workers=False)["Cluster"], 30)
    assert "another driver" in warning
    assert "another name" in warning
    assert warning in caplog.messages
    second.close()
    assert [executor["id"] for executor in first.sync(first._fleet.executors)] == ["1-1"]


def test_failed_start_lists_all_missing_permissions(
    make_cluster: Callable[..., EvenkeelCluster], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    config = json.loads(Path(os.environ["KUBECONFIG"]).read_text())
    config["users"][0]["user"]["as"] = "newcomer"
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    with pytest.raises(WorkersFailed) as failure:
        make_cluster(1, image="dask:1", host="127.0.0.1").wait_for_workers(1, timeout=30)
    for part in ["list, watch on pods", "create on jobs.batch", "create on secrets", "kind: Role"]:
        assert part in str(failure.value)
