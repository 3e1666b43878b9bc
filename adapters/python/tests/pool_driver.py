"""A pool of Python executors for tests, whose driver can be restarted at the same address."""

from __future__ import annotations

import datetime
import ipaddress
import json
import os
import socket
import subprocess
import sys
import uuid
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from conftest import TIMEOUT, until
from dask_evenkeel import Fleet, FleetError, Pool, find_command

STANDBY = (sys.executable, "-m", "dask_evenkeel.standby", "wave")


def write_certificates(directory: Path) -> None:
    """Writes `ca.crt`, and `tls.crt` and `tls.key` for a server on 127.0.0.1."""
    now, day = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=1)
    keys = {name: ec.generate_private_key(ec.SECP256R1()) for name in ("ca", "tls")}
    extensions: dict[str, list[x509.ExtensionType]] = {
        "ca": [x509.BasicConstraints(True, None), x509.KeyUsage(False, False, False, False, False, True, True, False, False)],
        "tls": [x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])],
    }
    for name, key in keys.items():
        issuer, subject = (x509.Name.from_rfc4514_string(f"CN={common_name}") for common_name in ("ca", name))
        builder = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), now - day, now + day)
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False)
        builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(keys["ca"].public_key()), False)
        for extension in extensions[name]:
            builder = builder.add_extension(extension, name == "ca")
        certificate = builder.sign(keys["ca"], hashes.SHA256())
        (directory / f"{name}.crt").write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
    pem = keys["tls"].private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    (directory / "tls.key").write_bytes(pem)


class PoolDriver:
    """Runs a pool with one user, `ada`, besides its `owner`."""

    def __init__(self, directory: Path, target: int, *, limit: int = 10, tls: bool = False, **keys: Any) -> None:
        self.directory = directory
        directory.mkdir(0o700)
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        self.url = f"{'https' if tls else 'http'}://{address}"
        self.ca_file = directory / "ca.crt" if tls else None
        token = uuid.uuid4().hex
        group = {"target": target, "pool": True, "command": STANDBY, "inherit_env": "all", **keys}
        fleet = {"fleet": f"warm-{uuid.uuid4().hex[:8]}", "cluster": "process", "groups": {"dask": group}}
        files = {"owner": uuid.uuid4().hex, "ada": token, "users": f"ada {token} {limit}", "pool.json": json.dumps(fleet)}
        for name, text in files.items():
            (directory / name).write_text(text)
        self._argv = [find_command(), "run", "pool.json", "--state=state", f"--listen={address}"]
        self._argv += ["--token-file=owner", "--users-file=users"]
        if tls:
            write_certificates(directory)
            self._argv += ["--tls-cert-file=tls.crt", "--tls-key-file=tls.key", "--tls-ca-file=ca.crt"]
        self.fleet = Fleet(self.url, token_file=directory / "owner", ca_file=self.ca_file)
        self._clients: list[subprocess.Popen[bytes]] = []
        self.start()

    def start(self) -> None:
        env = {name: value for name, value in os.environ.items() if name != "PYTHONUNBUFFERED"}
        with (self.directory / "log").open("ab") as log:
            self._process = subprocess.Popen(self._argv, cwd=self.directory, env=env, stdout=log, stderr=log)
        until(self._has_group)

    def _has_group(self) -> bool:
        assert self._process.poll() is None, self.log()
        with suppress(OSError, FleetError):
            return "dask" in self.fleet.status()["groups"]
        return False

    def crash(self) -> None:
        self._process.kill()
        self._process.wait()

    def stop(self) -> None:
        for client in self._clients:
            client.kill()
            client.wait()
        if self._process.poll() is not None:
            self.start()
        self.fleet.shutdown("delete")
        self._process.wait(TIMEOUT)

    def log(self) -> str:
        return (self.directory / "log").read_text()

    def waiting(self) -> list[str]:
        """Returns the executors that can be hired."""
        executors = self.fleet.executors()
        return [item["id"] for item in executors if item["registered"] and item["counting"] and "hired_by" not in item]

    def executor_pids(self) -> list[int]:
        children = psutil.Process(self._process.pid).children(recursive=True)
        return [child.pid for child in children if child.cmdline()[1:3] == list(STANDBY[1:3])]

    def reference(self, user: str = "ada", **options: Any) -> Pool:
        return Pool(self.url, token_file=self.directory / user, ca_file=self.ca_file, **options)

    def hire(self, *args: str, cwd: Path | None = None, user: str = "ada") -> subprocess.Popen[bytes]:
        """Starts `evenkeel hire` with pipes for all three streams."""
        argv = [find_command(), "hire", self.url, f"--token-file={self.directory / user}"]
        argv += [f"--ca-file={self.ca_file}"] if self.ca_file else []
        pipe = subprocess.PIPE
        self._clients.append(subprocess.Popen([*argv, *args], cwd=cwd, bufsize=0, stdin=pipe, stdout=pipe, stderr=pipe))
        return self._clients[-1]
