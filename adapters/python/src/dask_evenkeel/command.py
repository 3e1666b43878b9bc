"""Locates the `evenkeel` command and runs it as a child that exits with this process."""

from __future__ import annotations

import collections
import contextlib
import json
import os
import secrets
import shutil
import subprocess
import sysconfig
import threading
import weakref
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO, Any

NAME = "evenkeel"
#: The environment variable that overrides the command's path.
VARIABLE = "EVENKEEL_BIN"


class CommandError(RuntimeError):
    """The `evenkeel` command is missing or failed to run the fleet. The message includes its error output."""


def find_command() -> str:
    """Returns the command's path: from `EVENKEEL_BIN`, else the one installed with this package, else the one on PATH."""
    if configured := os.environ.get(VARIABLE):
        found = shutil.which(os.path.expanduser(configured))
        if not found:
            raise CommandError(f"{VARIABLE} is {configured!r}, which is not an executable")
        return os.path.abspath(found)
    user = sysconfig.get_preferred_scheme("user")
    for directory in (sysconfig.get_path("scripts"), sysconfig.get_path("scripts", user)):
        if found := shutil.which(NAME, path=directory):
            return found
    if found := shutil.which(NAME):
        return found
    raise CommandError(
        f"command {NAME} not found: install the dask-evenkeel wheel for your platform, or set {VARIABLE} to its path"
    )


#: All live runs. A forked child closes their pipes, or it would keep the fleets running after this process exits.
_runs: weakref.WeakSet[Run] = weakref.WeakSet()


def _close_in_child() -> None:
    for run in list(_runs):
        run.stop()


os.register_at_fork(after_in_child=_close_in_child)


class Run:
    """An `evenkeel run` process that serves the control API on a free local port.

    The command exits when this process does, even if it is killed. `folder` is an existing directory for the fleet file, the
    token and the state of local executors. `env` and `cwd` are the command's, and default to this process's.

    >>> run = Run(folder, {"fleet": "demo", "cluster": "process", "groups": {"workers": {"command": ["sleep", "60"]}}})
    >>> Fleet(run.url, run.token).scale("workers", 2)
    """

    def __init__(
        self,
        folder: str | os.PathLike[str],
        fleet: Mapping[str, Any],
        arguments: Sequence[str] = (),
        env: Mapping[str, str] | None = None,
        timeout: float = 30.0,
        cwd: str | os.PathLike[str] | None = None,
    ) -> None:
        #: The control API's bearer token, which keeps other local users out.
        self.token = secrets.token_urlsafe(32)
        folder = Path(folder).absolute()
        file, token = folder / "fleet.json", folder / "token"
        for path, text in ((file, json.dumps(fleet)), (token, self.token)):
            path.unlink(missing_ok=True)
            with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as out:
                out.write(text)
        options = ["--listen", "127.0.0.1:0", "--token-file", str(token), "--format", "json", "--with-parent"]
        if fleet.get("cluster") == "process":
            options += ["--state", str(folder / "state")]
        self._log_lines: collections.deque[str] = collections.deque(maxlen=50)
        self._url = ""
        self._shut_down = False
        self._startup_done = threading.Event()
        command = [find_command(), "run", str(file), *options, *arguments]
        # The fleet runs until the write end of this pipe is closed, by `stop` or by the exit of this process.
        read_end, self._pipe = os.pipe()
        try:
            self.process = subprocess.Popen(
                command,
                stdin=read_end,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                cwd=cwd,
                env=None if env is None else dict(env),
                # Ctrl-C in a terminal should interrupt this program, not its fleet.
                start_new_session=True,
            )
        except BaseException:
            self.stop()
            raise
        finally:
            os.close(read_end)
        _runs.add(self)
        self._readers = [
            threading.Thread(target=read, args=[pipe], daemon=True, name="evenkeel-output")
            for read, pipe in ((self._read_log, self.process.stderr), (self._read_output, self.process.stdout))
        ]
        for reader in self._readers:
            reader.start()
        self._startup_done.wait(timeout)
        if not self._url:
            self.kill()
            raise CommandError(f"evenkeel failed to start the fleet: {self.said() or f'no output for {timeout:g} s'}")

    def _read_output(self, pipe: IO[bytes]) -> None:
        for line in pipe:
            try:
                event = json.loads(line)
                kind = event["type"]
            except (ValueError, KeyError, TypeError):
                continue
            if kind == "start" and (url := event.get("url")):
                self._url = str(url)
                self._startup_done.set()
            elif kind == "stopping":
                # With `leave`, the executors keep running for the next run to adopt.
                self._shut_down = event.get("shutdown") != "leave"
        self._readers[0].join(1)  # the error message may not have been read yet
        self._startup_done.set()

    def _read_log(self, pipe: IO[bytes]) -> None:
        for line in pipe:
            self._log_lines.append(line.decode(errors="replace").rstrip())

    @property
    def url(self) -> str:
        """The URL of the control API."""
        return self._url

    def log_tail(self) -> str:
        """Returns the last lines of the command's log."""
        return "\n".join(self._log_lines)

    #: The released name of `log_tail`.
    said = log_tail

    def wait(self, timeout: float) -> bool:
        """Waits up to `timeout` seconds for the command to exit, and returns whether it has."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(timeout)
        return self.process.returncode is not None

    def was_ended(self) -> bool:
        """After the command has exited, returns whether it shut the fleet down, as opposed to leaving the executors running."""
        self._readers[1].join(1)  # the last output lines may not have been read yet
        return self._shut_down

    def stop(self) -> None:
        """Starts the shutdown that the fleet file specifies. Use `wait` to wait for it."""
        pipe, self._pipe = self._pipe, -1
        if pipe >= 0:
            os.close(pipe)

    def end(self, timeout: float = 30.0) -> None:
        """Shuts the fleet down and waits for the command to exit. Kills the command after `timeout` seconds."""
        self.stop()
        if not self.wait(timeout):
            self.kill()

    def kill(self) -> None:
        """Kills the command. Its executors keep running, and the next run in the same directory adopts them."""
        self.process.kill()
        self.process.wait()
        self.stop()
