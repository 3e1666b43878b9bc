"""Runs a fleet of self-reporting processes whose driver the test can kill."""

from __future__ import annotations

import json
import socket
import subprocess
from pathlib import Path
from typing import Any

from conftest import TIMEOUT, until
from dask_evenkeel.command import find_command


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class WorkerFleet:
    """A fleet with one group, `workers`. Workers get no grace period to speak of, so only their reports protect them."""

    def __init__(self, directory: Path, **group: Any) -> None:
        self.directory, self.address = directory, f"127.0.0.1:{free_port()}"
        self.name = f"workers-{self.address.split(':')[1]}"
        group = {"self_reporting": True, "grace_period": "1s", **group}
        fleet = {"fleet": self.name, "cluster": "process", "groups": {"workers": group}}
        (directory / "fleet.json").write_text(json.dumps(fleet))
        (directory / "token").touch(0o600)
        (directory / "token").write_text("a-token-for-this-test-only")

    def __enter__(self) -> WorkerFleet:
        self.start_driver()
        return self

    def __exit__(self, *_: object) -> None:
        if self.driver.poll() is not None:
            self.start_driver()
        self.command("stop")
        self.driver.wait(TIMEOUT)

    def start_driver(self) -> None:
        arguments = ["run", "fleet.json", "--listen", self.address, "--token-file", "token", "--state", "state"]
        self.driver = subprocess.Popen([find_command(), *arguments], cwd=self.directory)
        until(lambda: self.command("status", check=False))

    def kill_driver(self) -> None:
        self.driver.kill()
        self.driver.wait()

    def command(self, verb: str, *arguments: str, check: bool = True) -> str:
        command = [find_command(), verb, self.name, *arguments]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=check).stdout

    def roll(self) -> None:
        """Starts a rollout, and waits until the lease records it. A driver that is killed earlier forgets the rollout."""
        self.command("roll", "workers")
        state = self.directory / "state"
        until(lambda: subprocess.run(["grep", "-rqs", "evenkeel.dev/rolls", state], check=False).returncode == 0)

    def group(self) -> Any:
        return json.loads(self.command("status", "--format", "json"))["groups"]["workers"]

    def executors(self) -> set[str]:
        status = json.loads(self.command("status", "--executors", "--format", "json"))
        return {executor["id"] for executor in status["executors"]}
