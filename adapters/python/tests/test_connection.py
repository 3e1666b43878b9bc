"""Tests how clients find a cluster's credentials and its dashboard link."""

from __future__ import annotations

import datetime
import os
import shutil
import subprocess
import sys
import urllib.request
import uuid
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography import x509
from distributed import Client

from conftest import TIMEOUT
from dask_evenkeel import EvenkeelCluster, connect
from dask_evenkeel.arguments import fleet_name
from dask_evenkeel.isolation import generate_security

MakeCluster = Callable[..., EvenkeelCluster]

SECOND_PROGRAM = """
import sys
from dask_evenkeel import connect
for cluster in sys.argv[1:]:
    with connect(cluster) as client:
        print(client.gather(client.submit(abs, -7), direct=True), client.dashboard_link)
"""
UNCHANGED_PROGRAM = """
import sys
from distributed import Client
with Client(sys.argv[1]) as client:
    print(client.submit(abs, -7).result(), client.dashboard_link)
"""


def run(code: str, *arguments: object, **env: str) -> list[str]:
    command = [sys.executable, "-c", code, *map(str, arguments)]
    return subprocess.check_output(command, env={**os.environ, **env}, text=True, timeout=TIMEOUT).splitlines()


def test_second_program_connects(make_cluster: MakeCluster, tmp_path: Path) -> None:
    name, file = f"My_Analysis {uuid.uuid4()}", tmp_path / "scheduler.json"
    cluster = make_cluster(1, name=name, scheduler_options={"dashboard_address": "127.0.0.1:0", "scheduler_file": str(file)})
    expected = [f"7 {cluster.dashboard_link}"]
    assert run(SECOND_PROGRAM, name, cluster.scheduler_address, file) == expected * 3
    loader = {"DASK_DISTRIBUTED__CLIENT__SECURITY_LOADER": "dask_evenkeel.isolation.load_security"}
    assert run(UNCHANGED_PROGRAM, cluster.scheduler_address, **loader) == expected
    # With another TMPDIR, a program finds as little as on another machine.
    assert run(SECOND_PROGRAM, shutil.copy(cluster.connection_file, tmp_path), TMPDIR=str(tmp_path)) == expected
    assert cluster.connection_file.stat().st_mode & 0o077 == 0
    assert "PRIVATE KEY" not in file.read_text()
    cluster.close()
    assert not cluster.connection_file.exists()
    with pytest.raises(ValueError, match="cannot find the cluster 'My_Analysis"):
        connect(name)


def test_own_clients_need_no_credentials_and_show_a_working_link(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster, file = make_cluster(0), str(tmp_path / "scheduler.json")
    with Client(cluster.scheduler_address) as first:
        first.write_scheduler_file(file)
        with Client(scheduler_file=file) as second:
            assert first.dashboard_link == second.dashboard_link == cluster.dashboard_link
    page = cluster.dashboard_link.replace("/status", "/json/identity.json")
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(page, timeout=TIMEOUT) as response:
        assert response.status == 200


def test_ambiguous_name_is_rejected(make_cluster: MakeCluster) -> None:
    name = uuid.uuid4().hex
    addresses = [make_cluster(0, name=name).scheduler_address for _ in range(2)]
    with pytest.raises(ValueError, match=f"several clusters are named .*{addresses[1]}"):
        connect(name)


def test_any_name_gives_a_valid_fleet_name_of_its_own() -> None:
    assert fleet_name("dask-1") == "dask-1"
    names = ["a-b", "a_b", "A-b", "-a-b", "ü", "_", "a" * 41, "a" * 42]
    fleets = set(map(fleet_name, names))
    assert len(fleets) == len(names)
    assert all(len(fleet) <= 40 and fleet.replace("-", "").isalnum() and fleet == fleet.lower().strip("-") for fleet in fleets)


def test_certificate_does_not_depend_on_clocks() -> None:
    certificate = x509.load_pem_x509_certificate(generate_security().get_tls_config_for_role("worker")["cert"].encode())
    now, decade = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=3650)
    assert certificate.not_valid_before_utc < now - decade < now + decade < certificate.not_valid_after_utc
