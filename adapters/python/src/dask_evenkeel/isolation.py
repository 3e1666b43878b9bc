"""Keeps strangers away from a cluster's scheduler and workers, with mutual TLS and a key that the cluster generates."""

from __future__ import annotations

import logging
import os
from collections.abc import Mapping
from typing import Any

import dask.config
from distributed.security import Security

logger = logging.getLogger("dask_evenkeel.cluster")

LOOPBACK = "127.0.0.1"
#: The port that Dask's dashboard uses by default.
DASHBOARD_PORT = 8787
#: The Dask setting that names the function from which a client gets the credentials for an address.
LOADER_SETTING = "distributed.client.security-loader"

#: The credentials of this program's running clusters, by the scheduler's address.
_by_address: dict[str, Security] = {}


def isolate(options: Mapping[str, Any], *, is_pool_shared: bool) -> dict[str, Any]:
    """Returns the scheduler's `options` with mutual TLS, and with the HTTP server on loopback.

    Certificates, a protocol and a dashboard address that the user has configured are kept. With a shared pool, that address
    must name a host.
    """
    address = options.get("dashboard_address")
    isolated = {**options, "dashboard_address": _on_loopback(address) if address is None or is_pool_shared else address}
    if "security" in options or Security().get_tls_config_for_role("scheduler")["cert"]:
        return isolated
    host = str(options.get("host") or "")
    protocol = options.get("protocol") or (host.partition("://")[0] if "://" in host else "tls")
    if protocol.removesuffix("://") not in ("tls", "wss"):
        logger.warning("protocol %r does not use TLS, so anyone who can reach this cluster can run code in it", protocol)
        return isolated
    return {**isolated, "security": Security.temporary()}


def _on_loopback(address: Any) -> Any:
    """Returns a dashboard address, with the loopback host if it names none. Dask serves it even without Bokeh."""
    if address is None:
        return f"{LOOPBACK}:{DASHBOARD_PORT}"
    port = str(address).removeprefix(":")
    return f"{LOOPBACK}:{port}" if port.isdigit() else address


def register(address: str, security: Security) -> None:
    """Lets this program connect with `Client(address)`, unless it has a security loader of its own."""
    _by_address[address] = security
    if not dask.config.get(LOADER_SETTING, None):
        dask.config.set({LOADER_SETTING: f"{__name__}.{load_security.__name__}"})


def unregister(address: str) -> None:
    """Forgets the credentials of a cluster that has closed."""
    _by_address.pop(address, None)


def load_security(request: Mapping[str, str]) -> Security | None:
    """Dask's security loader: returns the credentials for an address, if it is that of one of this program's clusters."""
    return _by_address.get(request["address"])


def tls_config(security: Security) -> dict[str, Any]:
    """Returns a worker's TLS config for a scheduler that uses `security`. Each certificate is a file path or PEM text."""
    tls = security.get_tls_config_for_role("worker")
    if not tls["cert"]:
        return {}
    ca, cert, key = (
        item if not item or "\n" in item else os.path.abspath(item) for item in (tls["ca_file"], tls["cert"], tls["key"])
    )
    # A generated key serves all roles, so tasks can use it for clients of their own.
    roles = ("worker", "client") if security.get_tls_config_for_role("client") == tls else ("worker",)
    files = {"ca-file": ca, "ciphers": tls["ciphers"]} | {role: {"cert": cert, "key": key} for role in roles}
    return {"require-encryption": security.require_encryption, "tls": files}


def pod_config(security: Security) -> str | None:
    """Returns the serialized TLS config that pods get from their Secrets. A key in a file is for the user to mount."""
    if "\n" not in (security.get_tls_config_for_role("worker")["key"] or ""):
        return None
    return str(dask.config.serialize({"distributed": {"comm": tls_config(security)}}))
