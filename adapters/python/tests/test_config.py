"""Tests that workers receive the program's Dask config, whatever the types of its values."""

from __future__ import annotations

import datetime
import importlib
import threading
from collections.abc import Callable
from fractions import Fraction
from pathlib import Path
from typing import Any

import dask.config
import pytest
from distributed import Client, get_worker

from dask_evenkeel import EvenkeelCluster

MakeCluster = Callable[..., EvenkeelCluster]


def test_values_that_are_not_json_reach_workers(make_cluster: MakeCluster, tmp_path: Path) -> None:
    class Ratio(float):  # like numpy.float64, which JSON would turn into a plain float
        pass

    values = {
        "delay": datetime.timedelta(seconds=3),
        "fraction": Fraction(1, 3),
        "shape": (2, 3),
        "by-number": {1: "one"},
        "nested": {"paths": [Path("/a")], "plain": 1},
    }
    settings = {
        "temporary_directory": tmp_path,
        "distributed.comm.timeouts.connect": datetime.timedelta(seconds=45),
        "custom.values": values,
        "custom.function": lambda number: number + 1,
        "custom.ratio": Ratio(0.5),
        "custom.overridden": Path("/from/config"),
    }
    with dask.config.set(settings):
        cluster = make_cluster(1, env={"DASK_CUSTOM__OVERRIDDEN": "from env"})

    def read_config() -> tuple[Any, str]:
        return dask.config.get("custom"), get_worker().local_directory

    with Client(cluster) as client:
        for _ in range(2):
            custom, directory = client.submit(read_config, pure=False).result()
            assert custom["values"] == values
            assert custom["function"](1) == 2
            assert type(custom["ratio"]) is Ratio
            assert custom["overridden"] == "from env"
            assert Path(directory).is_relative_to(tmp_path)
            client.restart()


def test_values_that_cannot_reach_workers_are_named(
    make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    module = tmp_path / "only_in_the_client.py"
    module.write_text("import os\nassert 'EVENKEEL_EXECUTOR_ID' not in os.environ\ndef function(): pass\n")
    monkeypatch.syspath_prepend(tmp_path)
    function = importlib.import_module(module.stem).function
    with dask.config.set(custom={"lock": threading.Lock(), "huge": bytes(1 << 20), "function": function, "path": tmp_path}):
        cluster = make_cluster(1)
    with Client(cluster) as client:
        assert client.submit(lambda: dask.config.get("custom")).result() == {"path": tmp_path}
    assert "'custom.lock' is not passed to workers: it cannot be pickled" in caplog.text
    assert "'custom.huge' is not passed to workers: its pickle has" in caplog.text
    assert "cannot restore the Dask setting custom.function" in cluster.worker_log("1-1")
