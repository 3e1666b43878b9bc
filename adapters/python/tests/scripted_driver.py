"""A stand-in for the driver's `work` route, whose replies a test chooses."""

from __future__ import annotations

import ssl
import subprocess
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

from conftest import until


class ScriptedDriver(ThreadingHTTPServer):
    """Records the reported states, and replies to each with `reply(state)`: a text, or an error status."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.reports: list[tuple[int, str]] = []
        #: The number of tasks in the latest report, if it had one.
        self.tasks: str | None = None
        self.reply: Callable[[str], str | int] = lambda state: "continue"
        self._tls: ssl.SSLContext | None = None
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def environment(self) -> dict[str, str]:
        url = f"{'https' if self._tls else 'http'}://127.0.0.1:{self.server_port}/prefix"
        return {"EVENKEEL_URL": url, "EVENKEEL_EXECUTOR_ID": "1-7", "EVENKEEL_EXECUTOR_TOKEN": "canary"}

    def use_tls(self, directory: Path, name: str = "IP:127.0.0.1") -> Path:
        """Serves a certificate for `name` from a new CA, and returns the CA's file."""
        create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        for options in [
            "-subj /CN=ca -keyout ca.key -out ca.crt",
            f"-subj /CN=driver -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext subjectAltName={name}",
        ]:
            subprocess.run(f"{create} {options}".split(), cwd=directory, check=True)
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(directory / "tls.crt", directory / "tls.key")
        return directory / "ca.crt"

    def get_request(self) -> tuple[Any, Any]:
        connection, address = super().get_request()
        return self._tls.wrap_socket(connection, server_side=True) if self._tls else connection, address

    def states(self) -> list[str]:
        return [state for _, state in sorted(self.reports)]

    def next_states(self, count: int = 3) -> set[str]:
        """Waits for `count` more reports, and returns their states."""
        start = len(self.reports)
        until(lambda: len(self.reports) >= start + count)
        return set(self.states()[start:])


class Handler(BaseHTTPRequestHandler):
    server: ScriptedDriver

    def do_POST(self) -> None:
        url = urlsplit(self.path)
        query = parse_qs(url.query)
        assert (url.path, self.headers["Authorization"]) == ("/prefix/v1/executors/1-7/work", "Bearer canary")
        reply = self.server.reply(query["state"][0])
        self.server.tasks = self.headers["Evenkeel-Tasks"]
        self.server.reports.append((int(query["seq"][0]), query["state"][0]))
        self.send_response(reply if isinstance(reply, int) else 200)
        self.end_headers()
        self.wfile.write(str(reply).encode())

    def log_message(self, *_: Any) -> None:
        pass
