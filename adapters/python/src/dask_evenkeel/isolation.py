"""Keeps strangers away from a cluster's scheduler and workers, with mutual TLS and a key that the cluster generates."""

from __future__ import annotations

import datetime
import logging
import os
from collections.abc import Mapping
from typing import Any

import dask.config
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from distributed.security import Security

from dask_evenkeel.connection import credentials_for, extend_client

logger = logging.getLogger("dask_evenkeel.cluster")

LOOPBACK = "127.0.0.1"
#: The port that Dask's dashboard uses by default.
DASHBOARD_PORT = 8787
#: The Dask setting that names the function from which a client gets the credentials for an address.
LOADER_SETTING = "distributed.client.security-loader"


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
    return {**isolated, "security": generate_security()}


def generate_security() -> Security:
    """Returns a new key for all roles, with a certificate that is valid at any time.

    That of `Security.temporary` is valid for a year from now, which excludes nodes whose clock lags, and long-lived clusters.
    """
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "dask-internal")])
    validity = datetime.datetime(1970, 1, 2), datetime.datetime(9999, 12, 31)
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), *validity)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName("dask-internal")]), critical=False)
    pem = serialization.Encoding.PEM
    cert = builder.sign(key, hashes.SHA256()).public_bytes(pem).decode()
    files = {
        "cert": cert,
        "key": key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode(),
    }
    roles = {f"tls_{role}_{kind}": text for role in ("client", "scheduler", "worker") for kind, text in files.items()}
    return Security(require_encryption=True, tls_ca_file=cert, **roles)


def _on_loopback(address: Any) -> Any:
    """Returns a dashboard address, with the loopback host if it names none. Dask serves it even without Bokeh."""
    if address is None:
        return f"{LOOPBACK}:{DASHBOARD_PORT}"
    port = str(address).removeprefix(":")
    return f"{LOOPBACK}:{port}" if port.isdigit() else address


def admit_own_clients() -> None:
    """Lets this program connect by an address or a scheduler file. A security loader of its own is kept."""
    extend_client()
    if not dask.config.get(LOADER_SETTING, None):
        dask.config.set({LOADER_SETTING: f"{__name__}.{load_security.__name__}"})


def load_security(request: Mapping[str, str]) -> Security | None:
    """Dask's security loader: returns the credentials for an address, if it is that of one of this user's clusters."""
    return credentials_for(request["address"])


def _tls_files(tls: Mapping[str, Any]) -> list[str | None]:
    """Returns a role's CA, certificate and key, each as an absolute path or PEM text."""
    return [item if not item or "\n" in item else os.path.abspath(item) for item in (tls["ca_file"], tls["cert"], tls["key"])]


def client_arguments(security: Security) -> dict[str, Any]:
    """Returns the arguments of `Security` for a client of a scheduler that uses `security`."""
    tls = security.get_tls_config_for_role("client")
    files = dict(zip(("tls_ca_file", "tls_client_cert", "tls_client_key"), _tls_files(tls), strict=True))
    return {"require_encryption": security.require_encryption, "tls_ciphers": tls["ciphers"], **files}


def tls_config(security: Security) -> dict[str, Any]:
    """Returns a worker's TLS config for a scheduler that uses `security`. Each certificate is a file path or PEM text."""
    tls = security.get_tls_config_for_role("worker")
    if not tls["cert"]:
        return {}
    ca, cert, key = _tls_files(tls)
    # A generated key serves all roles, so tasks can use it for clients of their own.
    roles = ("worker", "client") if security.get_tls_config_for_role("client") == tls else ("worker",)
    files = {"ca-file": ca, "ciphers": tls["ciphers"]} | {role: {"cert": cert, "key": key} for role in roles}
    return {"require-encryption": security.require_encryption, "tls": files}


def pod_config(security: Security) -> str | None:
    """Returns the serialized TLS config that pods get from their Secrets. A key in a file is for the user to mount."""
    if "\n" not in (security.get_tls_config_for_role("worker")["key"] or ""):
        return None
    return str(dask.config.serialize({"distributed": {"comm": tls_config(security)}}))
