"""Keeps the other users of a shared pool away from a cluster's scheduler, dashboard and workers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from distributed.security import Security

from dask_evenkeel.base import logger

LOOPBACK = "127.0.0.1"
#: The port that Dask's dashboard uses by default.
DASHBOARD_PORT = 8787


def isolate(options: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the scheduler's `options` with mutual TLS, and with the HTTP server on loopback.

    The certificate belongs to this cluster alone, and its key reaches the workers only in the hire request. Certificates and a
    dashboard host that the user has configured are kept.
    """
    isolated = {**options, "dashboard_address": _on_loopback(options.get("dashboard_address"))}
    if "security" in options or Security().get_tls_config_for_role("scheduler")["cert"]:
        return isolated
    host = str(options.get("host") or "")
    protocol = options.get("protocol") or (host.partition("://")[0] if "://" in host else "tls")
    if protocol.removesuffix("://") not in ("tls", "wss"):
        logger.warning("protocol %r does not use TLS, so other users of the pool can connect to this cluster", protocol)
        return isolated
    try:
        return {**isolated, "security": Security.temporary()}
    except ImportError as error:
        raise ImportError(
            "a cluster on a shared pool uses TLS, which needs the package `cryptography`: install it, or pass security=False"
        ) from error


def _on_loopback(address: Any) -> Any:
    """Returns a dashboard address, with the loopback host if it names none. Dask serves it even without Bokeh."""
    if address is None:
        return f"{LOOPBACK}:{DASHBOARD_PORT}"
    port = str(address).removeprefix(":")
    return f"{LOOPBACK}:{port}" if port.isdigit() else address
