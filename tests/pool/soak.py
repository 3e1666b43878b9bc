"""Soak test of a pool of processes: `soak.py EVENKEEL`.

50 users share the pool while its driver is restarted ten times, alternately with SIGKILL and SIGTERM. 38 users run one
`evenkeel hire` after another. The others are greedy, stall, or are killed. Every well-behaved request must run exactly
once with its whole output and exit status, the driver must stay below 200 MB, and nothing may be left behind.
"""

from __future__ import annotations

import collections
import contextlib
import http.client
import json
import os
import random
import resource
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

RESTARTS = 10
#: The number of well-behaved requests that must finish between two restarts.
JOBS_PER_DRIVER = 20
MAX_DRIVER_BYTES = 200_000_000
#: Timeout in seconds for anything that must happen eventually.
TIMEOUT = 600
OWNER = "owner"


def token(user: str) -> str:
    """Returns the user's token."""
    return f"{user}-0123456789abcdef"


def until(condition: Callable[[], object], what: str) -> None:
    """Waits until `condition` holds."""
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.1)


class Soak:
    """The pool, its users, and what they have observed."""

    def __init__(self, command: str, directory: Path) -> None:
        """Writes the pool's files."""
        self.command, self.directory = command, directory
        self.env = {**os.environ, "XDG_RUNTIME_DIR": str(directory), "XDG_STATE_HOME": str(directory)}
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        kinds = [(self.behave, 38), (self.hoard, 4), (self.stall, 4), (self.die, 4)]
        self.users = {f"{kind.__name__}{number}": kind for kind, count in kinds for number in range(count)}
        self.stopping = threading.Event()
        self.finished: list[str] = []
        self.errors: list[str] = []
        self.peaks: list[int] = []
        self.rejected = 0
        self.driver: subprocess.Popen[bytes] | None = None
        executor = [sys.executable, "-IS", str(Path(__file__).resolve().with_name("executor.py"))]
        group = {"pool": True, "pool_size": {"waiting": 2, "max": 16}, "command": executor, "grace_period": "1s"}
        files = {user: token(user) for user in [OWNER, *self.users]}
        files["users"] = "".join(f"{user} {token(user)} 1\n" for user in self.users)
        files["pool.json"] = json.dumps({"fleet": "soak", "cluster": "process", "shutdown": "leave", "groups": {"g": group}})
        for name, text in files.items():
            (directory / name).touch(0o600)
            (directory / name).write_text(text)

    def start_driver(self) -> None:
        """Starts a driver."""
        flags = f"run pool.json --listen 127.0.0.1:{self.port} --token-file {OWNER} --users-file users --state state"
        with (self.directory / "log").open("ab") as log:
            self.driver = subprocess.Popen([self.command, *flags.split()], cwd=self.directory, env=self.env, stdout=log, stderr=log)

    def stop_driver(self, how: signal.Signals) -> None:
        """Records the driver's peak memory, and stops it."""
        if self.driver is None or self.driver.poll() is not None:
            message = "the driver has exited by itself"
            raise RuntimeError(message)
        status = Path(f"/proc/{self.driver.pid}/status").read_text()
        self.peaks.append(int(status.split("VmHWM:")[1].split()[0]) * 1024)
        self.driver.send_signal(how)
        self.driver.wait(TIMEOUT)

    def request(self, user: str, method: str, path: str, body: object = None) -> http.client.HTTPResponse:
        """Sends a request, and returns the unread response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        headers = {"Authorization": f"Bearer {token(user)}", "Content-Type": "application/json", "Connection": "close"}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        return connection.getresponse()

    def hire(self, user: str, job: str) -> subprocess.Popen[bytes]:
        """Starts `evenkeel hire`."""
        words = [self.command, "hire", f"http://127.0.0.1:{self.port}", "--token-file", user, "--wait-for-pool", "--", job]
        pipe = subprocess.PIPE
        return subprocess.Popen(words, cwd=self.directory, env=self.env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe)

    def behave(self, user: str) -> None:
        """Runs one job, which records that it ran, and checks its output and exit status."""
        name = f"{user}-{time.monotonic_ns()}"
        lines, status, pause = random.choice([1, 300, 40_000]), random.choice([0, 0, 7]), random.choice([0, 0.2, 2])
        job = f"echo {name} >>{self.directory}/runs; seq {lines}; sleep {pause}; printf '\\377%s' {name}; exit {status}"
        expected = b"".join(b"%d\n" % line for line in range(1, lines + 1)) + b"\xff" + name.encode()
        with self.hire(user, job) as hire:
            try:
                output, messages = hire.communicate(timeout=TIMEOUT)
            finally:
                hire.kill()
        if (hire.returncode, output) != (status, expected):
            result = f"status {hire.returncode} for {status}, {len(output)} bytes for {len(expected)}"
            self.errors.append(f"{name}: {result}: {messages.decode()[-600:]}")
        self.finished.append(name)

    def hoard(self, user: str) -> None:
        """Sends large requests until the pool rejects one, and keeps them open as long as this driver runs."""
        driver, body = self.driver, {"count": 1000, "args": ["exec sleep 1000", "x" * 250_000], "log": True}
        with contextlib.ExitStack() as responses, contextlib.suppress(OSError, http.client.HTTPException):
            for _ in range(1000):
                if responses.enter_context(self.request(user, "POST", "/v1/hires", body)).status != http.HTTPStatus.OK:
                    self.rejected += 1
                    break
            until(lambda: self.driver is not driver or self.stopping.is_set(), "the next driver")
        time.sleep(1)

    def stall(self, user: str) -> None:
        """Stops in the middle of an upload, never starts a reserved executor, or never reads its output."""
        body = {"count": 1000, "args": ["head -c 6000000 /dev/zero | tr '\\0' x; sleep 1"], "log": True}
        with contextlib.suppress(OSError, http.client.HTTPException), socket.create_connection(("127.0.0.1", self.port)) as upload:
            head = f"POST /v1/hires HTTP/1.0\r\nAuthorization: Bearer {token(user)}\r\nContent-Length: 200000\r\n\r\n"
            with self.request(user, "POST", "/v1/hires", {**body, **random.choice([{}, {"id": "stalled"}])}):
                upload.sendall(head.encode() + b" " * 100_000)
                self.stopping.wait(20)
        time.sleep(1)

    def die(self, user: str) -> None:
        """Kills a client at a random time."""
        with self.hire(user, "echo begun; exec sleep 1000") as hire:
            self.stopping.wait(random.uniform(0.1, 10))
            hire.kill()

    def repeat(self, user: str) -> None:
        """Acts as `user` until the test ends."""
        try:
            while not self.stopping.is_set():
                self.users[user](user)
        except (OSError, subprocess.SubprocessError) as error:
            self.errors.append(f"{user}: {error!r}")

    def is_settled(self) -> bool:
        """Returns whether only the waiting executors are left, also on disk."""
        with contextlib.suppress(OSError, http.client.HTTPException), self.request(OWNER, "GET", "/v1/executors") as response:
            hired = [executor.get("hired_by") for executor in json.load(response)["executors"]]
            return hired == [None, None] and len(list(self.directory.glob("state/**/soak-exec-*"))) == len(hired)
        return False

    def run(self) -> None:
        """Restarts the driver while the users are active, and then lets the pool settle."""
        self.start_driver()
        threads = [threading.Thread(target=self.repeat, args=[user], daemon=True) for user in self.users]
        for thread in threads:
            thread.start()
        for restart in range(RESTARTS + 1):
            goal = len(self.finished) + JOBS_PER_DRIVER
            until(lambda goal=goal: len(self.finished) >= goal, "jobs finish")
            time.sleep(random.random())
            if restart < RESTARTS:
                self.stop_driver([signal.SIGKILL, signal.SIGTERM][restart % 2])
                print(f"restart {restart + 1}: {len(self.finished)} jobs, peak {self.peaks[-1] / 1e6:.0f} MB", flush=True)
                time.sleep(random.uniform(0, 2))
                self.start_driver()
        self.stopping.set()
        for thread in threads:
            thread.join()
        until(self.is_settled, "the pool settles")
        self.stop_driver(signal.SIGTERM)

    def clean_up(self) -> None:
        """Deletes the fleet with its executors."""
        self.stopping.set()
        if self.driver is None or self.driver.poll() is not None:
            self.start_driver()
        stop = [self.command, "stop", "soak", "--executors", "delete"]
        until(lambda: subprocess.run(stop, env=self.env, capture_output=True, check=False).returncode == 0, "the fleet stops")

    def check(self) -> list[str]:
        """Returns all violations."""
        runs = collections.Counter((self.directory / "runs").read_text().split())
        errors = self.errors + [f"{name} ran {runs[name]} times" for name in self.finished if runs[name] != 1]
        if max(self.peaks) >= MAX_DRIVER_BYTES:
            errors.append(f"the driver used {max(self.peaks)} bytes")
        if not self.rejected:
            errors.append("the greedy users never filled the memory budget")
        if "behave" in "".join(line for line in (self.directory / "log").open(errors="replace") if "has hired" not in line):
            errors.append("a job's output is in the pool's log")
        return errors


def main() -> None:
    """Runs the soak test."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tempfile.TemporaryDirectory(prefix="pool-soak") as directory:
        soak = Soak(str(Path(sys.argv[1]).resolve()), Path(directory))
        errors = ["the test did not finish"]
        try:
            soak.run()
            errors = soak.check()
        finally:
            soak.clean_up()
            if errors:
                print((soak.directory / "log").read_text(errors="replace"), *soak.errors, sep="\n", file=sys.stderr)
    print(f"{len(soak.finished)} jobs, {RESTARTS} restarts, peak {max(soak.peaks) / 1e6:.0f} MB")
    sys.exit("\n".join(errors) or None)


if __name__ == "__main__":
    main()
