"""Tests the translation of a cluster's arguments into a fleet file."""

from __future__ import annotations

import json
import math
import subprocess
from pathlib import Path
from typing import Any

import pytest

from dask_evenkeel import find_command
from dask_evenkeel.workers import Workers

TEMPLATE = {
    "spec": {"tolerations": [{"key": "gpu", "operator": "Exists"}], "containers": [{"env": [{"name": "A", "value": "1"}]}]}
}


@pytest.mark.parametrize(
    "options",
    [
        {"image": "dask:1", "memory": "8GiB", "cpu": 0.5, "env": {"A": "$(B)"}, "resources": {"GPU": 1}},
        {"image": "dask:1", "keys": {"restricted": True, "claims": {"size": "10Gi"}}},
        {"image": "dask:1", "memory": 1e9, "template": TEMPLATE, "env": {"A": "2"}},
    ],
)
def test_pod_groups_pass_validation(options: dict[str, Any], tmp_path: Path) -> None:
    group = Workers(**options).group("tcp://10.0.0.1:8786", 3)
    file = tmp_path / "fleet.json"
    file.write_text(json.dumps({"fleet": "test", "cluster": "kube", "groups": {"workers": group}}))
    result = subprocess.run([find_command(), "validate", "--offline", str(file)], capture_output=True, text=True)
    assert result.returncode == 0, result.stderr


def test_template_fields_are_preserved() -> None:
    group = Workers(image="dask:1", memory="1GiB", template=TEMPLATE, env={"A": "2"}).group("tcp://10.0.0.1:8786", 1)
    spec = group["template"]["spec"]
    assert spec["tolerations"] == TEMPLATE["spec"]["tolerations"]
    (container,) = spec["containers"]
    assert [item["value"] for item in container["env"] if item["name"] == "A"] == ["2"]
    assert container["resources"]["limits"] == {"memory": str(1 << 30)}
    assert TEMPLATE["spec"]["containers"] == [{"env": [{"name": "A", "value": "1"}]}], "the caller's template is not modified"


@pytest.mark.parametrize("options", [{"memory": -1}, {"memory": "much"}, {"threads": 0}, {"worker_args": "--lifetime 1h"}])
def test_invalid_options_are_rejected(options: dict[str, Any]) -> None:
    with pytest.raises((ValueError, TypeError)):
        Workers(**options)


@pytest.mark.parametrize(
    ("options", "planned", "limit"),
    [
        ({"planned_memory": 5}, ["--memory-limit", "5"], None),
        ({"memory": "1GiB"}, ["--memory-limit", str(1 << 30)], str(1 << 30)),
        ({"memory": 5, "dask_limit_only": True}, ["--memory-limit", "5"], None),
        ({"memory": 0}, ["--memory-limit", "0"], None),
    ],
)
def test_only_memory_limits_the_whole_process_tree(options: dict[str, Any], planned: list[str], limit: str | None) -> None:
    (container,) = Workers(**options).group("tcp://10.0.0.1:8786", 1)["template"]["spec"]["containers"]
    index = container["command"].index("--memory-limit")
    assert container["command"][index : index + 2] == planned
    assert container.get("resources", {}).get("limits", {}).get("memory") == limit


def test_cores_and_memory_convert_to_worker_counts() -> None:
    workers = Workers(threads=4, memory="1GiB")
    assert workers.counts_for(9, "2.5GiB", math.ceil) == [3, 3]
    assert workers.counts_for(None, 3 << 30, math.floor) == [3]
    for unknown in ({"cores": 1, "memory": None}, {"cores": None, "memory": 1}):
        with pytest.raises(ValueError, match="cannot compute the number of workers"):
            Workers(image="dask:1").counts_for(**unknown, rounding=math.ceil)


@pytest.mark.parametrize(
    ("options", "threads"),
    [
        ({"cpu": 2}, 2),
        ({"cpu": "1500m"}, 2),
        ({"cpu": 4, "threads": 1}, 1),
        ({"keys": {"resources": {"cpu": "3"}}}, 3),
        ({"template": {"spec": {"containers": [{"resources": {"limits": {"cpu": 2}}}]}}}, 2),
        ({}, None),
    ],
)
def test_pods_run_as_many_tasks_as_they_have_cpus(options: dict[str, Any], threads: int | None) -> None:
    workers = Workers(image="dask:1", **options)
    assert workers.threads == threads
    text = json.dumps(workers.group("tcp://10.0.0.1:8786", 1))
    assert f'"--nthreads", "{threads}"' in text if threads else "--nthreads" not in text


def test_requested_worker_dashboard_is_not_disabled() -> None:
    (container,) = Workers(worker_args=["--dashboard-address", ":0"]).group("tcp://10.0.0.1:8786", 1)["template"]["spec"][
        "containers"
    ]
    assert "--no-dashboard" not in container["command"]


def test_resource_amounts_keep_full_precision() -> None:
    resources = {"MEMORY": 32 * 2**30, "GPU": 1}
    (container,) = Workers(resources=resources).group("tcp://10.0.0.1:8786", 1)["template"]["spec"]["containers"]
    argument = container["command"][container["command"].index("--resources") + 1]
    assert {name: float(value) for name, value in (item.split("=") for item in argument.split())} == resources
