"""Tests that only the program that has started a cluster can use it, under default settings."""

from __future__ import annotations

import os
import urllib.request
from collections.abc import Callable
from urllib.error import HTTPError

import psutil
import pytest
from distributed import Client, get_worker
from distributed.core import rpc
from distributed.security import Security

from conftest import TIMEOUT
from dask_evenkeel import EvenkeelCluster

MakeCluster = Callable[..., EvenkeelCluster]


def test_scheduler_and_workers_require_the_clusters_key(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, scheduler_options={})
    assert cluster.security

    async def identify(address: str, security: Security) -> str:
        async with rpc(address, connection_args=security.get_connection_args("client"), timeout=1) as peer:
            return str((await peer.identity())["type"])

    def use_own_client() -> int:
        with Client(get_worker().scheduler.address, set_as_default=False) as client:
            return len(client.nthreads())

    # The owner and its tasks need only the address.
    with Client(cluster.scheduler_address) as client:
        assert client.submit(use_own_client).result(TIMEOUT) == 1
        ((worker, pid),) = client.run(os.getpid).items()
    for address in (cluster.scheduler_address, worker):
        assert cluster.sync(identify, address, cluster.security)
        for url, security in ((address, Security.temporary()), (address.replace("tls://", "tcp://"), Security())):
            with pytest.raises(OSError):  # noqa: PT011 (the subclass depends on the timing)
                cluster.sync(identify, url, security)
    assert {item.laddr[0] for item in psutil.Process(pid).net_connections() if item.status == "LISTEN"} == {"127.0.0.1"}


def test_dashboard_requires_the_token_of_its_link(make_cluster: MakeCluster) -> None:
    base, _, query = make_cluster(0, scheduler_options={}).dashboard_link.partition("/status")
    assert base.startswith("http://127.0.0.1:")
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

    def status(path: str) -> int:
        try:
            with browser.open(base + path, timeout=TIMEOUT) as response:
                return int(response.status)
        except HTTPError as error:
            return error.code

    private = ["/json/identity.json", "/info/main/logs.html", "/sitemap.json"]
    assert {status(path + suffix) for path in [*private, "/status"] for suffix in ("", "?token=", "?token=%C3%BC")} == {403}
    assert status("/health") == 200
    assert status(private[0] + query) == 200
    assert {status(path) for path in private} == {200}, "the cookie serves the pages that the first one links to"
