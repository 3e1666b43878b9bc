"""Tests workers that are hired from a pool."""

from __future__ import annotations

import asyncio
import importlib
import os
import ssl
import sys
import tempfile
import uuid
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import dask.config
import psutil
import pytest
from distributed import Client, get_worker
from distributed.core import rpc
from distributed.security import Security

from conftest import TIMEOUT, until
from dask_evenkeel import EvenkeelCluster, Fleet, FleetError, WorkersFailed
from pool_driver import PoolDriver

MakePool = Callable[..., PoolDriver]
MakeCluster = Callable[..., EvenkeelCluster]


def test_hired_workers_run_tasks_and_are_released(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    pool = make_pool(2)
    with dask.config.set({"custom.path": Path("/data")}):
        cluster = make_cluster(1, pool=pool.reference(), env={"CUSTOM": "a $(b)"})
    client = cluster.get_client()
    assert client.submit(lambda: dask.config.get("custom.path")).result() == Path("/data")

    def inspect_worker() -> tuple[str, str, str, bool]:
        print("printed by a task", flush=True)
        return str(get_worker().name), os.environ["EVENKEEL_GROUP"], os.environ["CUSTOM"], "wave" in sys.modules

    assert client.submit(inspect_worker).result() == ("1-1", "dask", "a $(b)", True)
    until(lambda: "printed by a task" in cluster.worker_log("1-1"))

    # An executor that the pool reclaims is drained like any other worker, so its results move.
    held = client.submit(lambda: uuid.uuid4().hex)
    before = held.result()
    pool.fleet.release(client.submit(os.getenv, "EVENKEEL_EXECUTOR_ID").result())
    until(lambda: list(cluster.workers) == ["1-2"] and len(cluster.scheduler.workers) == 1)
    assert held.result() == before
    cluster.close()
    until(lambda: [executor["id"] for executor in pool.fleet.executors() if executor["registered"]] == ["1-3", "1-4"])


def test_pool_rejection_is_raised_with_its_reason(make_pool: MakePool) -> None:
    with pytest.raises(WorkersFailed, match="requires a token"):
        EvenkeelCluster(2, pool=make_pool(0).url, dashboard_address=None)


def test_other_users_cannot_reach_the_cluster(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    pool = make_pool(1)
    # 127.0.0.2 stands for the network, on which the scheduler and the workers of a remote pool listen.
    cluster = make_cluster(1, pool=pool.reference(), host="127.0.0.2")
    client = cluster.get_client()
    worker_address, worker_pid = client.submit(lambda: (get_worker().address, os.getpid())).result()

    async def identify(address: str, security: Security) -> str:
        async with rpc(address, connection_args=security.get_connection_args("client"), timeout=3) as peer:
            return str((await peer.identity())["type"])

    assert cluster.security
    tls = cluster.security.get_tls_config_for_role("worker")
    for address in (cluster.scheduler_address, worker_address):
        assert cluster.sync(identify, address, cluster.security)
        # This user trusts the cluster's certificate, which is public, but has another key.
        own = Security.temporary().get_tls_config_for_role("client")
        other = Security(
            require_encryption=True, tls_ca_file=tls["ca_file"], tls_client_cert=own["cert"], tls_client_key=own["key"]
        )
        for url, security in ((address, other), (address.replace("tls://", "tcp://"), Security())):
            with pytest.raises(OSError):  # noqa: PT011 (the subclass depends on the timing)
                cluster.sync(identify, url, security)

    listening = [item.laddr for item in psutil.Process(worker_pid).net_connections() if item.status == "LISTEN"]
    assert [f"tls://{host}:{port}" for host, port in listening if host != "127.0.0.1"] == [worker_address]
    assert vars(cluster.scheduler.http_server)["address"] == "127.0.0.1"
    assert cluster.dashboard_link.startswith("http://127.0.0.1:")
    # The key is in no command line, and neither in the pool's files nor in its log.
    key_line = tls["key"].splitlines()[1]
    assert key_line not in str(client.submit(lambda: sys.orig_argv).result())
    assert not [file for file in pool.directory.rglob("*") if file.is_file() and key_line.encode() in file.read_bytes()]


def test_security_can_be_turned_off(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    cluster = make_cluster(0, pool=make_pool(0).reference(), security=False)
    with Client(cluster.scheduler_address) as client:
        assert client.scheduler.address.startswith("tcp://")


def test_missing_module_fails_the_task_and_spares_the_worker(
    make_pool: MakePool, make_cluster: MakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = make_cluster(1, pool=make_pool(1).reference())
    (tmp_path / "beside.py").write_text("def answer(): return 42\n")
    monkeypatch.syspath_prepend(tmp_path)
    answer, client = importlib.import_module("beside").answer, cluster.get_client()
    with pytest.raises(ModuleNotFoundError, match="beside"):
        client.submit(answer).result(TIMEOUT)
    client.upload_file(str(tmp_path / "beside.py"), load=False)
    assert client.submit(answer, pure=False).result(TIMEOUT) == 42
    assert list(cluster.workers) == ["1-1"]


def test_files_in_a_private_directory_cause_a_warning(
    make_pool: MakePool, make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture
) -> None:
    cluster = make_cluster(1, pool=make_pool(1).reference())
    with Client(cluster) as client:
        client.submit(tempfile.mkdtemp).result(TIMEOUT)
        client.submit(os.mkdir, "out.zarr").result(TIMEOUT)
    cluster.close()
    assert "a task wrote 'out.zarr' into the private directory" in caplog.text


def test_wrong_url_is_raised(make_pool: MakePool) -> None:
    pool = make_pool(0)
    pool.crash()
    with pytest.raises(WorkersFailed, match="cannot reach the pool"):
        EvenkeelCluster(1, pool=pool.reference(), dashboard_address=None)


def test_timeout_fails_the_constructor_with_the_reason(make_pool: MakePool) -> None:
    with pytest.raises(WorkersFailed, match=r"no worker within 1 s: \w+"):
        EvenkeelCluster(1, pool=make_pool(0).reference(timeout=1), dashboard_address=None)


def test_wait_is_explained_if_another_cluster_has_the_same_name(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    name = f"twin-{uuid.uuid4().hex[:8]}"
    make_cluster(0, name=name)
    with pytest.raises(WorkersFailed, match="no worker within 1 s: the pool is scaled to 0"):
        EvenkeelCluster(1, name=name, pool=make_pool(0).reference(timeout=1), dashboard_address=None)


def test_worker_that_hangs_on_exit_does_not_use_its_grace_period(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    pool = make_pool(1, grace_period=f"{TIMEOUT * 1.5:.0f}s")
    cluster = make_cluster(1, pool=pool.reference())

    async def ignore_cancellation() -> None:
        while True:
            with suppress(asyncio.CancelledError):
                await asyncio.sleep(600)

    cluster.get_client().run(lambda: bool(asyncio.ensure_future(ignore_cancellation())))
    cluster.close()
    until(lambda: pool.fleet.executor("1-1")["end"])


def test_wait_at_the_limit_is_explained(make_pool: MakePool, make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture) -> None:
    cluster = make_cluster(1, pool=make_pool(2, limit=1).reference())
    cluster.scale(2)
    until(lambda: any("limit" in message and "place 1 in the queue" in message for message in caplog.messages))


def test_waiting_tasks_survive_a_restart_of_the_pool(
    make_pool: MakePool, make_cluster: MakeCluster, caplog: pytest.LogCaptureFixture
) -> None:
    pool = make_pool(0)
    cluster = make_cluster(0, pool=pool.reference())
    task = cluster.get_client().submit(abs, -7)
    cluster.scale(1)
    until(lambda: "in the queue" in caplog.text)
    pool.crash()
    cluster.scale(2)  # this worker's first request finds no pool
    until(lambda: "cannot reach the pool" in caplog.text and "cannot reach the pool" in cluster.worker_log("1-2"))
    pool.start()
    pool.fleet.scale("dask", 2)
    assert task.result(TIMEOUT) == 7
    until(lambda: sorted(cluster.workers) == ["1-1", "1-2"])


def test_other_versions_are_refused_without_a_hire(make_pool: MakePool, monkeypatch: pytest.MonkeyPatch) -> None:
    pool = make_pool(1)
    waiting = until(pool.waiting)
    monkeypatch.setattr("dask_evenkeel.pool.versions", lambda: {"python": "2.7"})
    with pytest.raises(WorkersFailed, match=r"python.*2\.7"):
        EvenkeelCluster(1, pool=pool.reference(), dashboard_address=None)
    assert pool.waiting() == waiting


def test_uploaded_files_are_removed_with_the_executor(make_pool: MakePool, make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(1, pool=make_pool(1).reference())
    (tmp_path / "private.txt").write_text("private")
    client = cluster.get_client()
    client.upload_file(str(tmp_path / "private.txt"), load=False)
    uploaded = Path(client.submit(lambda: get_worker().local_directory).result(), "private.txt")
    assert uploaded.exists()
    cluster.close()
    until(lambda: not uploaded.exists())


def test_pool_with_tls_and_a_custom_ca(make_pool: MakePool, make_cluster: MakeCluster) -> None:
    pool = make_pool(1, tls=True)
    assert make_cluster(1, pool=pool.reference()).get_client().submit(abs, -7).result(TIMEOUT) == 7
    with pytest.raises(ssl.SSLCertVerificationError):
        Fleet(pool.url, token_file=pool.directory / "owner").status()


def test_token_file_is_read_for_every_request(make_pool: MakePool, tmp_path: Path) -> None:
    pool, token_file = make_pool(0), tmp_path / "rotating"
    fleet = Fleet(pool.url, token_file=token_file)
    token_file.write_text("expired\n")
    with pytest.raises(FleetError):
        fleet.status()
    token_file.write_text((pool.directory / "owner").read_text() + "\n")
    assert "dask" in fleet.status()["groups"]
