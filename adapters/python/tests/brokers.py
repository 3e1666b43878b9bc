"""Private message brokers on loopback ports, and a proxy that interrupts a worker's connections to them."""

from __future__ import annotations

import os
import socket
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from conftest import until
from worker_fleet import free_port

START_TIMEOUT = 180.0


def accepts_connections(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class Broker:
    """A server that keeps its messages across a restart."""

    scheme: str

    def __init__(self, directory: Path) -> None:
        self.directory, self.port = directory, free_port()
        self._processes: list[subprocess.Popen[bytes]] = []

    def url(self, port: int | None = None) -> str:
        return f"{self.scheme}://127.0.0.1:{port or self.port}"

    def start(self) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        while self._processes:
            process = self._processes.pop()
            process.terminate()
            process.wait(START_TIMEOUT)

    def _serve(self, port: int, command: list[str], env: dict[str, str] | None = None) -> None:
        with (self.directory / "output").open("a") as log:
            process = subprocess.Popen(command, cwd=self.directory, env=os.environ | (env or {}), stdout=log, stderr=log)
        self._processes.append(process)
        until(lambda: process.poll() is not None or accepts_connections(port), START_TIMEOUT)
        assert process.poll() is None, (self.directory / "output").read_text()


class Redis(Broker):
    scheme = "redis"

    def start(self) -> None:
        options = ["--bind", "127.0.0.1", "--port", str(self.port), "--save", "", "--appendonly", "yes"]
        self._serve(self.port, ["redis-server", *options])


class RabbitMQ(Broker):
    """Debian's package. Its command on the PATH is a wrapper that uses the system's account and directories."""

    scheme = "amqp"

    def start(self) -> None:
        # Erlang would otherwise start a port mapper on all addresses, and leave it running.
        mapper_port = free_port()
        self._serve(mapper_port, ["epmd", "-address", "127.0.0.1", "-port", str(mapper_port)])
        (self.directory / "rabbitmq.conf").write_text(f"listeners.tcp.1 = 127.0.0.1:{self.port}\n")
        env = {
            "HOME": str(self.directory),
            "ERL_EPMD_PORT": str(mapper_port),
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            # One scheduler that doesn't spin leaves the CPU to the workers.
            "ERL_FLAGS": "-kernel inet_dist_use_interface {127,0,0,1} +S 1 +sbwt none +sbwtdcpu none +sbwtdio none",
            "RABBITMQ_NODENAME": "test@localhost",
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_CONFIG_FILE": str(self.directory / "rabbitmq.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.directory / "plugins"),
            "RABBITMQ_MNESIA_BASE": str(self.directory / "data"),
            "RABBITMQ_LOG_BASE": str(self.directory / "log"),
        }
        self._serve(self.port, ["/usr/lib/rabbitmq/bin/rabbitmq-server"], env)


class Proxy:
    """Forwards connections to `target`, a loopback port. While `is_open` is false, it closes new ones immediately."""

    def __init__(self, target: int) -> None:
        self._target = target
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets: list[socket.socket] = []
        self.port: int = self._listener.getsockname()[1]
        self.is_open = True
        threading.Thread(target=self._accept, daemon=True).start()

    def disconnect(self) -> None:
        sockets, self._sockets = self._sockets, []
        for connection in sockets:
            with suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._sockets.append(self._listener)
        self.disconnect()

    def _accept(self) -> None:
        with self._listener, suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._connect, args=(client,), daemon=True).start()

    def _connect(self, client: socket.socket) -> None:
        with client, socket.socket() as server:
            if self.is_open and server.connect_ex(("127.0.0.1", self._target)) == 0:
                self._sockets += [client, server]
                responses = threading.Thread(target=self._copy, args=(server, client), daemon=True)
                responses.start()
                self._copy(client, server)
                responses.join()

    @staticmethod
    def _copy(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
